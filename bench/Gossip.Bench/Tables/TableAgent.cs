using System.Globalization;
using Gossip.Bench.Machine;

namespace Gossip.Bench.Tables;

/// <summary>The command line of a process that keeps the table.</summary>
internal sealed record TableAgentArguments(int Number, string Cluster, string Directory, IReadOnlyList<string> Addresses)
{
    public const string Verb = "table-agent";

    public int LeaseSeconds { get; init; } = 10;

    public string[] ToArray() => [Verb, $"{Number}", Cluster, Directory, $"{LeaseSeconds}", .. Addresses];

    public static TableAgentArguments Parse(string[] text) =>
        new(int.Parse(text[1], CultureInfo.InvariantCulture), text[2], text[3], text[5..]) { LeaseSeconds = int.Parse(text[4], CultureInfo.InvariantCulture) };

    public GossipOptions Options(string? address, TableOptions table)
    {
        table.LeaseTime = TimeSpan.FromSeconds(LeaseSeconds);
        var options = new GossipOptions { ClusterName = Cluster, BindAddress = address ?? "127.0.0.1:0", Table = table };
        foreach (var seed in Addresses)
        {
            options.Seeds.Add(seed);
        }

        return options;
    }
}

/// <summary>A process that keeps the table, or only uses it. It reads commands from its input, and writes one line for each. It ends when its input ends.</summary>
internal static class TableAgent
{
    public const string Ready = "ready";
    public const string Status = "status";
    public const string Lock = "lock";
    public const string Compiled = "compiled";

    public static async Task<int> RunAsync(TableAgentArguments arguments)
    {
        var options = arguments.Number < arguments.Addresses.Count
            ? arguments.Options(arguments.Addresses[arguments.Number], new TableOptions { DataDirectory = arguments.Directory })
            : arguments.Options(address: null, new TableOptions { Votes = false });
        await using var node = await GossipNode.StartAsync(options);
        Console.Out.WriteLine(Ready);
        while (await StandardInput.ReadLineAsync() is { } line)
        {
            if (line == Status)
            {
                Console.Out.WriteLine(new TableAgentStatus(await node.GetTableStatusAsync()).ToString());
            }
            else if (line == Compiled)
            {
                Console.Out.WriteLine(Compiler.Seconds);
            }
            else if (line.Split(' ') is [Lock, var name])
            {
                await node.Locks.AcquireAsync(name);
                Console.Out.WriteLine(Ready);
            }
        }

        return 0;
    }
}

/// <summary>The table's status, as a process that keeps it reports it.</summary>
internal readonly record struct TableAgentStatus(bool HasSeat, bool IsInCharge, int Serving)
{
    public TableAgentStatus(TableStatus status)
        : this(status.IsVoter, status.IsCoordinator, status.Voters.Count(voter => voter.State == TableVoterState.Serving))
    {
    }

    public override string ToString() => $"{TableAgent.Status} {HasSeat} {IsInCharge} {Serving}";

    public static TableAgentStatus? Parse(string line) =>
        line.Split(' ') is [TableAgent.Status, var seat, var charge, var serving]
            ? new TableAgentStatus(bool.Parse(seat), bool.Parse(charge), int.Parse(serving, CultureInfo.InvariantCulture))
            : null;
}
