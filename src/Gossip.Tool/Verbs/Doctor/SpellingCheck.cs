using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;

namespace Gossip.Tool;

/// <summary>Names the keys of an application's files and environment that have no effect.</summary>
internal static class SpellingCheck
{
    private const string Subject = "options";

    /// <summary>The most letters by which a section's name may differ from ours. A name that differs more probably belongs to the application.</summary>
    private const int MaxSectionDistance = 2;

    public static IEnumerable<Finding> Run(IConfigurationRoot application)
    {
        var findings = Check(application, application.GetSection(GossipOptions.SectionName), SiloOptionKeys.All);
        if (SiloSettings.FindSection(application) is { } silo)
        {
            findings = findings.Concat(Check(application, silo, SiloSettings.SiloOnlyKeys));
        }

        return findings
            .Concat(FindMisspelledSections(application, application, GossipOptions.SectionName))
            .Concat(FindMisspelledSections(application, application.GetSection("Orleans"), SiloSettings.SectionName))
            .Concat(FindWrongSeparators(application));
    }

    private static IEnumerable<Finding> Check(IConfigurationRoot application, IConfigurationSection section, IEnumerable<string> otherKeys)
    {
        var (unknown, warnings) = OptionNames.Check(section, otherKeys);
        return unknown.Where(static key => !key.IsComment)
            .Select(key => new Finding(Subject, Severity.Problem, $"{Locate(application, key.Path)} is not an option, and has no effect.{key.Suggestion}"))
            .Concat(warnings.Select(static warning => new Finding(Subject, Severity.Note, warning)));
    }

    private static IEnumerable<Finding> FindMisspelledSections(IConfigurationRoot application, IConfiguration parent, string path) => parent.GetChildren()
        .Where(section => SpellingSuggestion.Distance(section.Path, path) is > 0 and <= MaxSectionDistance
            && section.GetChildren().Any(static child => OptionNames.IsOption(child.Key)))
        .Select(section => new Finding(Subject, Severity.Problem, $"The section {Locate(application, section.Path)} has no effect. Did you mean {path}?"));

    private static IEnumerable<Finding> FindWrongSeparators(IConfigurationRoot application) => VariableNameCheck.Find(application)
        .Select(slip => new Finding(Subject, Severity.Problem, VariableNameCheck.Describe(Locate(application, slip.Key), slip.Meant)));

    private static string Locate(IConfigurationRoot application, string path) =>
        application.Providers.Last(provider => provider.TryGet(path, out _) || provider.GetChildKeys([], path).Any()) is JsonConfigurationProvider file
            ? $"{path} in {file.Source.Path}"
            : $"{path.Replace(":", "__", StringComparison.Ordinal)} in the environment";
}
