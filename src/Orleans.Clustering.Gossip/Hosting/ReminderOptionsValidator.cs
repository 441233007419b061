using Gossip;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a silo from starting if it would hold reminders only in memory, unless <see cref="GossipReminderOptions.AcceptLoss"/> is set.</summary>
internal sealed class ReminderOptionsValidator(IOptions<GossipReminderOptions> reminders, IOptions<GossipClusteringOptions> clustering)
    : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (!reminders.Value.AcceptLoss && clustering.Value.Table is { Votes: true, DataDirectory: null })
        {
            throw new OrleansConfigurationException(
                "This silo may be chosen to store reminders, but has no data directory, so all reminders would be lost when all silos stop: "
                + $"set {nameof(GossipOptions.Table)}.{nameof(TableOptions.DataDirectory)} in the gossip options or in section Gossip. "
                + $"For development, accept the loss with UseGossipReminders(options => options.{nameof(GossipReminderOptions.AcceptLoss)} = true), "
                + $"or set Orleans:Reminders:{nameof(GossipReminderOptions.AcceptLoss)} to true.");
        }
    }
}
