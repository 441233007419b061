using Microsoft.Extensions.Configuration;

namespace Gossip.Hosting;

/// <summary>
/// Finds variables that are an option but for their separators, such as <c>Gossip_AllowedNetworks</c>. They are in no section, so nothing reads them.
/// </summary>
internal static class VariableNameCheck
{
    public static IEnumerable<(string Key, string Meant)> Find(IConfiguration configuration)
    {
        var suspects = configuration.GetChildren().Where(IsSuspect).SelectMany(static section => section.AsEnumerable());
        foreach (var (key, _) in suspects.Where(static setting => setting.Value is not null))
        {
            var words = OptionPaths.Split(key.Replace(':', '_'));
            var index = words[^1].All(char.IsAsciiDigit) ? words[^1..] : [];
            if (OptionPaths.FindByLetters(string.Concat(words[1..^index.Length])) is { } option)
            {
                yield return (key, string.Join("__", [GossipOptions.SectionName, .. option.Split(':'), .. index]));
            }
        }
    }

    public static string Describe(string key, string meant) => $"{key} is not an option, and has no effect. Did you mean {meant}, with double underscores?";

    private static bool IsSuspect(IConfigurationSection section) => section.Key != SeedProvider.DefaultVariable
        && OptionPaths.Split(section.Key) is [var first, _, ..]
        && first.Equals(GossipOptions.SectionName, StringComparison.OrdinalIgnoreCase);
}
