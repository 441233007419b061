namespace Gossip.Hosting;

/// <summary>The settings of 0.12 that are gone, and whose program would act otherwise if they were ignored.</summary>
internal static class RemovedSettings
{
    /// <summary>The key, the value with which it had no effect, and the upgrade step.</summary>
    private static readonly (string Key, string? Harmless, string Step)[] All =
    [
        ("UseVersion04Rules", "false", "Give each member of your messages an [Id], and remove the setting while you still run 0.12"),
    ];

    public static void Refuse(OptionSection section)
    {
        foreach (var (key, harmless, step) in All)
        {
            if (section.MarkKnown(key) is { } value && !string.Equals(value, harmless, StringComparison.OrdinalIgnoreCase))
            {
                section.Failures.Add($"{section.Path(key)} was removed in version 0.13. {step}. See \"Upgrading from 0.12\" in the changelog.");
            }
        }
    }
}
