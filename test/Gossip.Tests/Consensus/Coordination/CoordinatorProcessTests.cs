using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Voters in processes of their own. The coordinator of the lock store is stopped or killed, while nodes hold a lock and write.</summary>
[Long]
public sealed class CoordinatorProcessTests : IAsyncDisposable
{
    private const string Setting = "GOSSIP_TEST_LOCK_VOTER";
    private const string Name = "job";
    private const int Voters = 3;
    private const int Users = 2;

    /// <summary>The writes of a user each time that it has the lock.</summary>
    private const int WritesOfTurn = 20;

    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-voters-").FullName;
    private readonly List<TestProcess> _voters = [];
    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<long> _counts = [];
    private int _attempts;
    private long _token;
    private bool _isShared;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("STOP")]
    [InlineData("KILL")]
    public async Task No_write_is_lost_and_no_lock_is_held_twice_when_the_coordinator_gets_a_signal(string signal)
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no SIGSTOP.");
        await using var cluster = new LocalCluster();
        for (var user = 0; user < Users; user++)
        {
            await cluster.AddAsync(static options => options.Table = new TableOptions { Votes = false, Founding = TableFounding.Never });
        }

        var seed = LocalCluster.Address(cluster.Nodes.First());
        _voters.AddRange(Enumerable.Range(0, Voters)
            .Select(voter => ChildTest.Start(typeof(CoordinatorProcessTests), nameof(Voter), (Setting, string.Join('|', cluster.Name, seed, PathOf(voter))))));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var users = Task.WhenAll(cluster.Nodes.Select(node => UseAsync(node, end.Token)));

        await ProgressAsync();

        // It may begin with one voter.
        await Awaiting.UntilAsync(async () => await cluster.Nodes.First().GetCoordinationStatusAsync(Token) is { Diagnosis: "", Voters.Length: Voters });
        var victim = await CoordinatorAsync();
        _voters[victim].Signal(signal);
        await ProgressAsync();
        Assert.NotEqual(victim, await CoordinatorAsync(victim));
        if (signal == "STOP")
        {
            _voters[victim].Signal("CONT");
            await Awaiting.UntilAsync(() => Enumerable.Range(0, Voters).Count(voter => File.Exists(PathOf(voter))) == 1);
            await ProgressAsync();
        }

        await end.CancelAsync();
        await users;
        Assert.False(_isShared);
        Assert.Equal(_counts.Count, _counts.Distinct().Count());
        Assert.InRange(await cluster.Nodes.First().Store.IncrementAsync(Name, 0, Token), _counts.Count, _attempts);
    }

    /// <summary>Votes, and has a file while it is the coordinator of the lock store.</summary>
    internal static async Task Voter()
    {
        if (Environment.GetEnvironmentVariable(Setting)?.Split('|') is not [var cluster, var seed, var path])
        {
            throw new InvalidOperationException($"{Setting} is not set.");
        }

        var options = new GossipOptions
        {
            ClusterName = cluster,
            BindAddress = LocalCluster.AnyPort,
            Profile = GossipProfile.Local,
            Table = new TableOptions { InitialNodes = Voters },
        };
        options.Seeds.Add(seed);
        await using var node = await GossipNode.StartAsync(options, cancellationToken: Token);
        while (true)
        {
            if (await node.GetCoordinationStatusAsync(Token) is { IsCoordinator: true })
            {
                await File.WriteAllTextAsync(path, "", Token);
            }
            else
            {
                File.Delete(path);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var voter in _voters)
        {
            await voter.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
    }

    private string PathOf(int voter) => Path.Combine(_directory, $"{voter}");

    /// <summary>Takes the lock again and again, and counts in the store while it has the lock.</summary>
    private async Task UseAsync(GossipNode node, CancellationToken end)
    {
        try
        {
            while (true)
            {
                await using var held = await node.Locks.AcquireAsync(Name, cancellationToken: end);
                for (var write = 0; write < WritesOfTurn && IsAlone(held); write++)
                {
                    await CountAsync(node, end);
                }
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The test has seen enough.
        }
    }

    private async Task CountAsync(GossipNode node, CancellationToken end)
    {
        Interlocked.Increment(ref _attempts);
        try
        {
            _counts.Enqueue(await node.Store.IncrementAsync(Name, cancellationToken: end));
        }
        catch (CoordinationUnavailableException)
        {
            // The number may have risen or not.
        }
    }

    /// <summary>Whether a node holds the lock. An earlier holder must not have it when a later one was seen with it.</summary>
    private bool IsAlone(GossipLock held)
    {
        lock (_gate)
        {
            var isHeld = held.IsHeld;
            _isShared |= isHeld && held.Token < _token;
            _token = isHeld ? held.Token : _token;
            return isHeld;
        }
    }

    /// <summary>Waits until each user had the lock again, and has written.</summary>
    private async Task ProgressAsync()
    {
        var (token, count) = (Interlocked.Read(ref _token), _counts.Count);
        await Awaiting.UntilAsync(() => Interlocked.Read(ref _token) > token && _counts.Count > count + (Users * WritesOfTurn));
    }

    /// <summary>Finds the coordinator, which is not the one that stands still or has ended.</summary>
    private async Task<int> CoordinatorAsync(int except = -1)
    {
        var found = -1;
        await Awaiting.UntilAsync(() => (found = Enumerable.Range(0, Voters).FirstOrDefault(voter => voter != except && File.Exists(PathOf(voter)), -1)) >= 0);
        return found;
    }
}
