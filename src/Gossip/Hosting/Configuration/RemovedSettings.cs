namespace Gossip.Hosting;

/// <summary>The settings of 0.12 that are gone, and whose program would act otherwise if they were ignored.</summary>
internal static class RemovedSettings
{
    private const string UseDeathVotes = "Use DeathVotes instead: OnProof, which is the default, or a timeout such as 10s";
    private const string UseInitialNodes = "Remove it and Founding = Expect, and set InitialNodes to the number of nodes that the cluster starts with";

    private static readonly Removed[] All =
    [
        new("UseVersion04Rules", "Give each member of your messages an [Id], and remove the setting while you still run 0.12") { Harmless = "false" },
        new("ReportDeaths", UseDeathVotes),
        new("ReportDeathsAfter", UseDeathVotes),
        new("Expect", UseInitialNodes) { Harmless = "0", IsOfTable = true },
        new("ExpectOf", UseInitialNodes) { Harmless = "0", IsOfTable = true },
    ];

    public static void Refuse(OptionSection section) => Refuse(section, isTable: false);

    public static void RefuseInTable(OptionSection section) => Refuse(section, isTable: true);

    private static void Refuse(OptionSection section, bool isTable)
    {
        foreach (var removed in All.Where(each => each.IsOfTable == isTable))
        {
            if (section.MarkKnown(removed.Key) is [_, ..] value && !string.Equals(value, removed.Harmless, StringComparison.OrdinalIgnoreCase))
            {
                section.Failures.Add($"{section.Path(removed.Key)} was removed in version 0.13. {removed.Step}.");
            }
        }
    }

    private sealed record Removed(string Key, string Step)
    {
        /// <summary>The value with which the setting had no effect.</summary>
        public string? Harmless { get; init; }

        public bool IsOfTable { get; init; }
    }
}
