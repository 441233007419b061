using System.Globalization;
using Gossip.Bench.Clusters;

namespace Gossip.Bench;

/// <summary>The arguments of the command.</summary>
internal sealed record CommandLine
{
    public const string Usage = """
        membership          measures membership: detection, false deaths, joins, healing, idle cost, broadcasts, simulator
          --nodes N,N,...   cluster sizes (default 10,30,60)
          --runs R          the number of runs, alternating with the peer (default 5)
          --only K,K,...    measure only these groups: 1 detection, 2 false deaths, 3 joins, 4 healing, 5 idle traffic,
                            6 memory and CPU, 7 broadcasts, 9 requests to all, 17 simulator
          --no-peer         do not measure the peer, serf
          --plaintext       use no keys; the peer has none by default
          --in-process      run all nodes in one process, without the measurements that kill, pause or cut off nodes
          --agents HOW      Native, ReadyToRun or JustInTime: compile agents in this way (default Native; where that is not possible, the next one)
          --profile NAME    Local, Lan or Wan, for both sides (default Lan)
          --json FILE       also write the results as JSON
        report FILE...      prints one table from several such files
        """;

    /// <summary>The groups of metrics that this command can measure.</summary>
    public static IReadOnlyList<int> AllGroups { get; } = [1, 2, 3, 4, 5, 6, 7, 9, 17];

    public IReadOnlyList<int> Nodes { get; init; } = [10, 30, 60];

    public int Runs { get; init; } = 5;

    public IReadOnlyList<int> Only { get; init; } = AllGroups;

    public bool Peer { get; init; } = true;

    public bool Plaintext { get; init; }

    public bool InProcess { get; init; }

    public Compilation Agents { get; init; } = Compilation.Native;

    public GossipProfile Profile { get; init; } = GossipProfile.Lan;

    public string? JsonPath { get; init; }

    /// <summary>Reads the arguments. Returns null, with the problem, when they are invalid.</summary>
    public static CommandLine? Parse(IReadOnlyList<string> arguments, out string error)
    {
        error = "The command is missing, or its arguments are invalid. Commands: membership, table, codecs, report.";
        if (arguments is not ["membership", ..])
        {
            return null;
        }

        var read = new CommandLine();
        for (var i = 1; i < arguments.Count; i++)
        {
            var value = i + 1 < arguments.Count ? arguments[i + 1] : "";
            var flag = read.WithFlag(arguments[i]);
            var next = flag ?? read.WithValue(arguments[i], value);
            if (next is null)
            {
                error = $"Unknown argument or value: {arguments[i]} {value}".TrimEnd();
                return null;
            }

            read = next;
            i += flag is null ? 1 : 0;
        }

        return read;
    }

    private CommandLine? WithFlag(string name) => name switch
    {
        "--no-peer" => this with { Peer = false },
        "--plaintext" => this with { Plaintext = true },
        "--in-process" => this with { InProcess = true },
        _ => null,
    };

    private CommandLine? WithValue(string name, string value) => name switch
    {
        "--nodes" when Numbers(value) is { } nodes && nodes.All(n => n >= Cluster.MinNodes) => this with { Nodes = nodes },
        "--runs" when Numbers(value) is [> 0 and var runs] => this with { Runs = runs },
        "--only" when Numbers(value) is { } only && only.All(AllGroups.Contains) => this with { Only = only },
        "--agents" when Enum.TryParse<Compilation>(value, ignoreCase: true, out var agents) => this with { Agents = agents },
        "--profile" when Enum.TryParse<GossipProfile>(value, ignoreCase: true, out var profile) => this with { Profile = profile },
        "--json" when value.Length > 0 => this with { JsonPath = value },
        _ => null,
    };

    private static List<int>? Numbers(string text)
    {
        var numbers = new List<int>();
        foreach (var part in text.Split(','))
        {
            if (!int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                return null;
            }

            numbers.Add(number);
        }

        return numbers;
    }
}
