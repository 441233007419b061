using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// Keeps the voters of a cluster with data directories while its nodes stop together, so that the last writes are on two disks. Each node announces that it
/// stops, and then that its work is done. A voter whose exit would end the majority waits while another member is between the two, or drains.
/// </summary>
internal sealed partial class ClusterShutdownGuard
{
    private const string Key = MinorityShutdown.Key;
    private const string Working = "working";
    private const string Done = "done";

    /// <summary>The time that a .NET host gives its services by default. The other hosts have cancelled their work by then.</summary>
    private static readonly TimeSpan HostTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A few rounds of gossip. A node that leaves tells only the members that stay, so the waiting ones need this announcement.</summary>
    private static readonly TimeSpan SpreadTime = TimeSpan.FromMilliseconds(500);

    private readonly INodeContext _node;
    private readonly Func<bool> _isNeeded;
    private readonly Lock _gate = new();
    private Task? _announcement;
    private Instant _begunAt;
    private AtomicInstant _hostDeadline = new(Instant.LongAgo);

    /// <param name="node">The node.</param>
    /// <param name="isNeeded">Gets whether the votes are on disks. A node without a directory learns that only from the members.</param>
    public ClusterShutdownGuard(INodeContext node, Func<bool> isNeeded)
    {
        _node = node;
        _isNeeded = isNeeded;
        Drains = new RecentDrains(node.TimeProvider, AnnounceAsync);
    }

    public RecentDrains Drains { get; }

    /// <summary>Ends the wait for a silo that drains, because that silo may never get a signal.</summary>
    public Func<bool> HasHostTimedOut { get; set; } = static () => false;

    /// <summary>Whether this node has announced its stop.</summary>
    public bool HasBegun => Volatile.Read(ref _announcement) is not null;

    public static bool IsDone(ClusterMember member) => StateOf(member) == Done;

    /// <summary>Announces the stop when the host gets its signal, because the host's services and grains may write long before the node stops.</summary>
    public void OnHostStopping()
    {
        _hostDeadline.Value = _node.TimeProvider.GetInstant() + HostTimeout;
        _ = BeginAsync();
    }

    public Task BeginAsync()
    {
        lock (_gate)
        {
            if (_announcement is null && _isNeeded())
            {
                _begunAt = _node.TimeProvider.GetInstant();
                _announcement = AnnounceAsync(Key, Working);
            }

            return _announcement ?? Task.CompletedTask;
        }
    }

    /// <summary>Waits until the other members have announced their stops too, or have had time for that.</summary>
    public async Task WaitForSignalsAsync(TimeSpan stopTimeout, CancellationToken cancellationToken)
    {
        var end = _begunAt + OrderedShutdown.GetSignalTime(stopTimeout);
        while (_node.TimeProvider.GetInstant() < end && _node.View.Present.Any(HasAnnouncedNoStop) && !cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(OrderedShutdown.Pause, _node.TimeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Announces that this node needs no majority any more.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await AnnounceAsync(Key, Done).ConfigureAwait(false);
        if (_node.View.Present.Any(static member => !member.IsLocal && StateOf(member) is not null))
        {
            await Task.Delay(SpreadTime, _node.TimeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for the other members that stop, unless a majority stays for them.</summary>
    /// <param name="registers">Gets the voters of each register on which this node votes.</param>
    /// <param name="nodeDeadline">Ends the wait, unless the node's host has time left.</param>
    /// <param name="cancellationToken">Ends the wait at once.</param>
    public async Task WaitForOthersAsync(Func<IEnumerable<Configuration>> registers, CancellationToken nodeDeadline, CancellationToken cancellationToken)
    {
        var hasExplained = false;
        while (HasTime() && !cancellationToken.IsCancellationRequested)
        {
            var view = _node.View;
            if (registers().All(voters => KeepsMajority(voters, view)))
            {
                return;
            }

            if (!view.Present.Any(IsWorking))
            {
                if (HasHostTimedOut() || view.Present.FirstOrDefault(IsDrainingBeforeSignal) is not { } silo)
                {
                    return;
                }

                if (!hasExplained)
                {
                    LogWaitsForDrain(_node.Logger, silo.Instance);
                    hasExplained = true;
                }
            }

            await Task.Delay(OrderedShutdown.Pause, _node.TimeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool HasTime() => !nodeDeadline.IsCancellationRequested || _node.TimeProvider.GetInstant() < _hostDeadline.Value;
    }

    private static string? StateOf(ClusterMember member) => member.SystemMetadata.TryGet(Key, out string? state) ? state : null;

    private static bool HasAnnouncedNoStop(ClusterMember member) => !member.IsLocal && member.State != MemberState.Leaving && StateOf(member) is null;

    private static bool IsWorking(ClusterMember member) => !member.IsLocal && StateOf(member) == Working;

    private static bool KeepsMajority(Configuration voters, ClusterView view) =>
        voters.Acceptors.Count(voter => view.Find(voter.Node) is { IsPresent: true } member && HasAnnouncedNoStop(member)) >= voters.Majority;

    [LoggerMessage(122, LogLevel.Information,
        "This voter waits for {Member} to stop, because that silo was drained and may need the majority to save its grains. "
        + "The wait ends after 30 s, or at the host's ShutdownTimeout.")]
    private static partial void LogWaitsForDrain(ILogger logger, NodeInstance member);

    private bool IsDrainingBeforeSignal(ClusterMember member) => HasAnnouncedNoStop(member) && Drains.Contains(member);

    private async Task AnnounceAsync(string key, string value)
    {
        try
        {
            await _node.AnnounceAsync(key, value, _node.Stopped).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            // The node is not running, or its metadata is full. It must still stop.
        }
    }
}
