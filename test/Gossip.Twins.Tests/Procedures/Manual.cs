using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Tests.Wire;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Reads procedures and settings from docs/orleans.</summary>
internal static partial class Manual
{
    public static string Folder { get; } = Path.Combine(RepositoryFile.Folder, "docs", "orleans");

    /// <summary>Finds the numbered lists and numbered headings of a page.</summary>
    public static List<(string Heading, int Steps)> FindProcedures(string text)
    {
        List<(string Heading, int Steps)> procedures = [];
        var heading = "";
        foreach (var line in CodeBlock().Replace(text, "").Split('\n', StringSplitOptions.TrimEntries))
        {
            var step = Step().Match(line);
            if (step.Success && (step.Groups["number"].Value == "1" || procedures.Count == 0))
            {
                procedures.Add((heading, 1));
            }
            else if (step.Success)
            {
                procedures[^1] = procedures[^1] with { Steps = procedures[^1].Steps + 1 };
            }
            else if (line.StartsWith('#'))
            {
                heading = line.TrimStart('#', ' ');
            }
        }

        return procedures;
    }

    /// <summary>Reads the first JSON block after a heading. Its seeds become the first three machines, and its directory one of each machine.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ReadSettings(string page, string heading)
    {
        var section = File.ReadAllText(Path.Combine(Folder, page)).ReplaceLineEndings("\n").Split($"# {heading}\n")[1];
        var json = section.Split("```json")[1].Split("```")[0]
            .Replace("10.0.0.4", "10.77.0.1", StringComparison.Ordinal)
            .Replace("10.0.0.5", "10.77.0.2", StringComparison.Ordinal)
            .Replace("10.0.0.6", "10.77.0.3", StringComparison.Ordinal);
        return Flatten("", JsonNode.Parse(json)!);
    }

    private static IEnumerable<KeyValuePair<string, string>> Flatten(string path, JsonNode node) => node switch
    {
        JsonObject section => section.SelectMany(child => Flatten($"{path}:{child.Key}", child.Value!)),
        JsonArray list => list.SelectMany((item, index) => Flatten($"{path}:{index}", item!)),
        _ when path.EndsWith(":DataDirectory", StringComparison.Ordinal) => [new(path[1..], "data")],
        _ => [new(path[1..], node.ToString())],
    };

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"^(?:#+ )?(?<number>\d+)[.)] ")]
    private static partial Regex Step();
}
