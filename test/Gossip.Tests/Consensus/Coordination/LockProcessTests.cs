using System.Diagnostics;
using System.Globalization;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Processes that share a lock, while the one that holds it is stopped, continued and killed by signals.</summary>
[Long]
public sealed class LockProcessTests : IAsyncDisposable
{
    private const string Setting = "GOSSIP_TEST_LOCK_USER";
    private const string Lock = "job";
    private const int Users = 3;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(500);

    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-locks-").FullName;
    private readonly List<TestProcess> _users = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stopped_and_killed_holders_never_hold_the_lock_at_the_same_time_as_others()
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no SIGSTOP.");
        await using var nodes = await CoordinationNodes.StartAsync();
        for (var user = 0; user < Users; user++)
        {
            _users.Add(
                ChildTest.Start(typeof(LockProcessTests), nameof(User), (Setting, string.Join('|', nodes.Name, LocalCluster.Address(nodes[0]), PathOf(user)))));
        }

        await Awaiting.UntilAsync(() => Enumerable.Range(0, Users).All(user => File.Exists(PathOf(user))));

        var stopped = await SignalHolderAsync(nodes[0], "STOP");
        await NextHolderAsync(nodes[0], stopped.Token);
        _users[stopped.User].Signal("CONT");
        var killed = await SignalHolderAsync(nodes[0], "KILL", except: stopped.User);
        await NextHolderAsync(nodes[0], killed.Token);
        await Awaiting.UntilAsync(() => Records(stopped.User).Last().Token > killed.Token); // the stopped process takes part again

        var records = Enumerable.Range(0, Users).SelectMany(Records).OrderBy(static record => record.At).ToList();
        Assert.Contains(records, record => record.Token == stopped.Token);
        Assert.Contains(records, record => record.Token == killed.Token);
        Assert.Equal(records.Select(static record => record.Token).Order(), records.Select(static record => record.Token));
    }

    /// <summary>Takes the lock again and again, and writes down when it held it.</summary>
    internal static async Task User()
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
            Table = new TableOptions { Votes = false },
        };
        options.Seeds.Add(seed);
        await using var node = await GossipNode.StartAsync(options, cancellationToken: Token);
        await using var file = new StreamWriter(path) { AutoFlush = true };
        while (true)
        {
            await using var held = await node.Locks.AcquireAsync(Lock, cancellationToken: Token);
            for (var turn = Stopwatch.StartNew(); turn.Elapsed < Turn; await Task.Delay(1, Token))
            {
                // The holder after this time already held the lock at this time. So a signal between the two lines is harmless.
                var at = Stopwatch.GetTimestamp();
                if (held.IsHeld)
                {
                    await file.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{at} {held.Token}"));
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var user in _users)
        {
            await user.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
    }

    private string PathOf(int user) => Path.Combine(_directory, $"{user}");

    /// <summary>What a user has written down. The last line may be incomplete.</summary>
    private IEnumerable<(long At, long Token)> Records(int user)
    {
        using var file = new StreamReader(new FileStream(PathOf(user), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        var text = file.ReadToEnd();
        foreach (var line in text[..(text.LastIndexOf('\n') + 1)].Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var space = line.IndexOf(' ', StringComparison.Ordinal);
            yield return (long.Parse(line[..space], CultureInfo.InvariantCulture), long.Parse(line[(space + 1)..], CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Sends a signal to the process that holds the lock. If it released the lock meanwhile, another one gets the signal.</summary>
    private async Task<(int User, long Token)> SignalHolderAsync(GossipNode node, string signal, int except = -1)
    {
        while (true)
        {
            var user = Enumerable.Range(0, Users).Where(user => user != except && !_users[user].HasExited).MaxBy(user => Records(user).LastOrDefault().At);
            _users[user].Signal("STOP");
            if (await node.Locks.FindAsync(Lock, Token) is { } holder && holder.Token == Records(user).LastOrDefault().Token)
            {
                _users[user].Signal(signal);
                return (user, holder.Token);
            }

            _users[user].Signal("CONT");
        }
    }

    private static async Task NextHolderAsync(GossipNode node, long token)
    {
        await foreach (var holder in node.Locks.WatchAsync(Lock, Token))
        {
            if (holder?.Token > token)
            {
                return;
            }
        }
    }
}
