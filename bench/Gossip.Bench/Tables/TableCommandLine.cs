using System.Globalization;

namespace Gossip.Bench.Tables;

/// <summary>The arguments of the command that measures the table.</summary>
internal sealed record TableCommandLine
{
    public const string Verb = "table";

    public const string Usage = """
        table               measures the table: compare-and-swap, failover, nodes that start at the same time, many rows
          --runs R          the number of runs, alternating with the peer (default 3)
          --only K,K,...    measure only these groups: 13 compare-and-swap, 14 failover, 15 simultaneous starts,
                            18 many rows, 20 locks, 21 a killed holder, 22 watches
          --kills K         the number of kills of the leader, in all runs together (default 20)
          --no-peer         do not measure the peer, etcd
        """;

    public static IReadOnlyList<int> AllGroups { get; } = [13, 14, 15, 18, 20, 21, 22];

    public int Runs { get; init; } = 3;

    public int Kills { get; init; } = 20;

    public IReadOnlyList<int> Only { get; init; } = AllGroups;

    public bool Peer { get; init; } = true;

    /// <summary>Reads the arguments after the verb. Returns null when they are invalid.</summary>
    public static TableCommandLine? Parse(IReadOnlyList<string> arguments)
    {
        var read = new TableCommandLine();
        for (var i = 1; i < arguments.Count; i++)
        {
            if (arguments[i] == "--no-peer")
            {
                read = read with { Peer = false };
            }
            else if (i + 1 < arguments.Count && read.With(arguments[i], [.. arguments[++i].Split(',').Select(Number)]) is { } next)
            {
                read = next;
            }
            else
            {
                return null;
            }
        }

        return read;
    }

    private static int Number(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private TableCommandLine? With(string name, int[] numbers) => (name, numbers) switch
    {
        ("--runs", [> 0 and var runs]) => this with { Runs = runs },
        ("--kills", [> 0 and var kills]) => this with { Kills = kills },
        ("--only", _) when numbers.All(AllGroups.Contains) => this with { Only = numbers },
        _ => null,
    };
}
