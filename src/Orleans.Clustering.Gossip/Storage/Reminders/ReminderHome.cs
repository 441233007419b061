namespace Orleans.Clustering.Gossip;

/// <summary>A place that keeps reminders, as the source or target of a <see cref="GossipReminderCopy"/>.</summary>
public enum ReminderHome
{
    /// <summary>The silo's other reminder provider, such as Redis. It may be chosen in code or by configuration.</summary>
    Database,

    /// <summary>The silos' own store, which <c>UseGossipReminders()</c> uses.</summary>
    GossipStore,
}
