using System.Text.RegularExpressions;

namespace Gossip.Tests.Wire;

/// <summary>Reads the dumps of docs/internals/wire.md and docs/internals/disk.md, and the schema of gossip.proto.</summary>
internal static partial class WireDocument
{
    private static readonly string Text = RepositoryFile.Read("docs", "internals", "wire.md") + RepositoryFile.Read("docs", "internals", "disk.md");

    /// <summary>The bytes of an annotated dump: on each line the hexadecimal digits up to the remark, which two spaces begin.</summary>
    public static byte[] Dump(string name)
    {
        var digits = Hex(name).Split('\n').Select(line => Remark().Replace(line.TrimStart(), "").Replace(" ", "", StringComparison.Ordinal));
        return Convert.FromHexString(string.Concat(digits));
    }

    /// <summary>The messages of the schema: field numbers, and type and whether repeated.</summary>
    public static Dictionary<string, Dictionary<int, (string Type, bool Repeated)>> Schema()
    {
        Dictionary<string, Dictionary<int, (string, bool)>> messages = [];
        Dictionary<int, (string, bool)>? current = null;
        foreach (var line in RepositoryFile.Read("src", "Gossip", "Common", "Wire", "gossip.proto").Split('\n'))
        {
            if (MessageLine().Match(line) is { Success: true } message)
            {
                messages.Add(message.Groups["name"].Value, current = []);
            }
            else if (FieldLine().Match(line) is { Success: true } field)
            {
                current!.Add(int.Parse(field.Groups["number"].ValueSpan, null), (field.Groups["type"].Value, field.Groups["repeated"].Success));
            }
        }

        return messages;
    }

    /// <summary>For each message with kinds, the messages that describe those kinds.</summary>
    public static Dictionary<(string Message, ulong Kind), string> Kinds() => KindLine().Matches(
        RepositoryFile.Read("src", "Gossip", "Common", "Wire", "gossip.proto"))
        .ToDictionary(line => (line.Groups["of"].Value, ulong.Parse(line.Groups["kind"].ValueSpan, null)), line => line.Groups["name"].Value);

    private static string Hex(string name)
    {
        var start = Text.IndexOf($"```hex {name}\n", StringComparison.Ordinal);
        var begin = Text.IndexOf('\n', start) + 1;
        return start < 0
            ? throw new InvalidDataException($"The docs have no block 'hex {name}'.")
            : Text[begin..Text.IndexOf("```", begin, StringComparison.Ordinal)];
    }

    [GeneratedRegex(@"message (?<name>\w+) \{[^}]*// (?<kind>\d+), of (?<of>\w+)")]
    private static partial Regex KindLine();

    [GeneratedRegex(" {2,}.*$")]
    private static partial Regex Remark();

    [GeneratedRegex(@"^message (?<name>\w+) \{")]
    private static partial Regex MessageLine();

    [GeneratedRegex(@"^ +(?<repeated>repeated )?(?<type>\w+) \w+ = (?<number>\d+)[; ]")]
    private static partial Regex FieldLine();
}
