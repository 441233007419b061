using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>
/// Keeps a majority for nodes that are stopped together, while <see cref="TableOptions.MinVoters"/> keeps the votes from moving to the slowest of them. Each
/// node announces that it stops, and then that its work is done. A voter leaves when no other member is between the two. A voter whose exit
/// would end the majority also waits for silos that drain.
/// </summary>
internal sealed class JointStop(INodeContext node)
{
    private const string Key = LoneStop.Key;
    private const string Working = "working";
    private const string Done = "done";
    private const long Never = long.MinValue;

    /// <summary>The time that a .NET host gives its services by default. The other hosts have cancelled their work by then.</summary>
    private static readonly TimeSpan HostTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A few rounds of gossip. A node that leaves tells only the members that stay, so the waiting ones need this announcement.</summary>
    private static readonly TimeSpan SpreadTime = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private Task? _announcement;
    private long _begunAt;
    private long _hostDeadline = Never;

    public RecentDrains Drains { get; } = new(node.TimeProvider);

    public static bool IsDone(ClusterMember member) => StateOf(member) == Done;

    /// <summary>Announces the stop when the host gets its signal, because the host's services and grains may write long before the node stops.</summary>
    public void OnHostStopping()
    {
        Volatile.Write(ref _hostDeadline, node.TimeProvider.GetTicks() + HostTimeout.Ticks);
        _ = BeginAsync();
    }

    public Task BeginAsync()
    {
        lock (_gate)
        {
            if (_announcement is null)
            {
                _begunAt = node.TimeProvider.GetTicks();
                _announcement = AnnounceAsync(Working);
            }

            return _announcement;
        }
    }

    /// <summary>Announces that this node needs no majority any more.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await BeginAsync().ConfigureAwait(false);
        await AnnounceAsync(Done).ConfigureAwait(false);
        if (node.View.Present.Any(static member => !member.IsLocal && StateOf(member) is not null))
        {
            await Task.Delay(SpreadTime, node.TimeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for the other members that stop.</summary>
    /// <param name="registers">Gets the voters of each register on which this node votes.</param>
    /// <param name="nodeDeadline">Ends the wait, unless the node's host has time left.</param>
    /// <param name="cancellationToken">Ends the wait at once.</param>
    public async Task WaitForOthersAsync(Func<IEnumerable<Configuration>> registers, CancellationToken nodeDeadline, CancellationToken cancellationToken)
    {
        while (IsNeeded(node.View) && HasTime() && !cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(StopOrder.Pause, node.TimeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool IsNeeded(ClusterView view) =>
            view.Present.Any(MayNeedMajority) || (view.Present.Any(IsDrainingBeforeSignal) && registers().Any(voters => !KeepsMajority(voters, view)));

        bool HasTime() => !nodeDeadline.IsCancellationRequested || node.TimeProvider.GetTicks() < Volatile.Read(ref _hostDeadline);
    }

    private static string? StateOf(ClusterMember member) => member.SystemMetadata.TryGet(Key, out string? state) ? state : null;

    private static bool HasAnnouncedNoStop(ClusterMember member) => !member.IsLocal && member.State != MemberState.Leaving && StateOf(member) is null;

    private static bool KeepsMajority(Configuration voters, ClusterView view) =>
        voters.Acceptors.Count(voter => view.Find(voter.Node) is { IsPresent: true } member && HasAnnouncedNoStop(member)) >= voters.Majority;

    private bool IsDrainingBeforeSignal(ClusterMember member) => HasAnnouncedNoStop(member) && Drains.Contains(member);

    private bool MayNeedMajority(ClusterMember member) => StateOf(member) switch
    {
        _ when member.IsLocal => false,
        Working => true,
        Done => false,
        _ => node.TimeProvider.Since(_begunAt) < StopOrder.SignalTime,
    };

    private async Task AnnounceAsync(string state)
    {
        try
        {
            await node.AnnounceAsync(Key, state, node.Stopped).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            // The node is not running, or its metadata is full. It must still stop.
        }
    }
}
