using System.Diagnostics;
using System.Text.Json;
using Gossip.Primitives;
using Gossip.Tests.Security;
using Xunit;

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>
/// The program of a <see cref="NodeProcess"/>: one node that obeys lines on its input, and reports on its output. It uses no thread of the pool.
/// </summary>
internal static class NodeProgram
{
    internal const string Setting = "GOSSIP_TEST_NODE";
    internal const string LockName = "job";

    private const int FloodWriters = 3000;

    /// <summary>How long the holder's work goes on after its token was cancelled.</summary>
    internal static readonly TimeSpan WindDown = TimeSpan.FromSeconds(0.3);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    internal static async Task Run()
    {
        var setting = Environment.GetEnvironmentVariable(Setting);
        Assert.True(setting is not null);
        using var log = new LogLines(static line => Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {line.Replace('@', '/')}")); // @ begins a report
        await using var node = await GossipNode.StartAsync(JsonSerializer.Deserialize<NodeSetup>(setting)!.ToOptions(), log, cancellationToken: Token);
        Report($"started {node.Id} {node.Runtime.Sockets.LocalEndpoint}");
        await StarvedPool.OnOwnThreadAsync(() => Obey(node));
    }

    private static void Report(string text) => Console.WriteLine($"@{Stopwatch.GetTimestamp()} {text}");

    private static void Hold(GossipNode node)
    {
        using var held = node.Locks.TryAcquire(LockName, Timeout.InfiniteTimeSpan)!;
        using var derived = CancellationTokenSource.CreateLinkedTokenSource(held.Lost);
        Report($"held {held.Token}");
        derived.Token.WaitHandle.WaitOne();
        Report("cancelled");
        Task.Delay(Timeout.Infinite).Wait(WindDown);
        Report("ended");
    }

    /// <summary>Returns at the command "stop", or when the test has ended.</summary>
    private static void Obey(GossipNode node)
    {
        StarvedPool? starved = null;
        Task? flood = null;
        while (Console.ReadLine() is not (null or "stop") and var command)
        {
            try
            {
                Do(command.Split(' '));
                Report($"did {command}");
            }
            catch (Exception error)
            {
                Report($"failed {command}: {error.ToString().ReplaceLineEndings(" ")}");
            }
        }

        starved?.Dispose(); // an orderly stop runs on the pool

        void Do(string[] command)
        {
            switch (command)
            {
                case ["hold"]:
                    new Thread(() => Hold(node)) { IsBackground = true }.Start();
                    break;
                case ["starve"]:
                    starved ??= new StarvedPool();
                    break;
                case ["recover", var voter]:
                    SpinWait.SpinUntil(() => node.View.Find(NodeId.Parse(voter))?.IsPresent != true);
                    BlockingCall.Run(() => node.TableRecovery.RecoverAsync());
                    BlockingCall.Run(() => node.CoordinationRecovery.RecoverAsync());
                    break;
                case ["flood"]:
                    flood ??= Task.WhenAll(Enumerable.Range(0, FloodWriters).Select(writer => FloodAsync(node, $"flood/{writer}")));
                    break;
                default:
                    throw new ArgumentException("There is no such command.", nameof(command));
            }
        }
    }

    private static async Task FloodAsync(GossipNode node, string key)
    {
        while (node.State == GossipNodeState.Running)
        {
            await ((Task)node.Store.SetAsync(key, "x")).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

/// <summary>The options of a node that a test passes to its process.</summary>
/// <param name="Key">The encryption key.</param>
/// <param name="TcpOnly">Whether the node uses only connections.</param>
/// <param name="Seed">The address of the test's own node, or null for that node.</param>
/// <param name="Directory">The data directory of a node that creates the table, or null for a spare node.</param>
/// <param name="Relay">The address at which other nodes reach this one, or null for its own.</param>
internal sealed record NodeSetup(string Key, bool TcpOnly, string? Seed = null, string? Directory = null, string? Relay = null)
{
    public static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(5);

    /// <summary>The number of nodes with a data directory.</summary>
    public int InitialNodes { get; init; }

    public bool Votes { get; init; }

    public GossipOptions ToOptions()
    {
        var options = new GossipOptions
        {
            BindAddress = Node.LocalCluster.AnyPort,
            EncryptionKeys = { Key },
            TcpOnly = TcpOnly,
            AdvertiseAddress = Relay,
            Table = Directory is null
                ? new TableOptions { Founding = TableFounding.Never }
                : new TableOptions { InitialNodes = InitialNodes, DataDirectory = Directory },
        };
        (options.Table.LeaseTime, options.Table.Votes) = (LeaseTime, Votes);
        if (Seed is not null)
        {
            options.Seeds.Add(Seed);
        }

        return options;
    }
}
