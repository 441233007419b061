using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>Runs the <see cref="Roster"/>: gives it the views, exchanges the status with the other nodes, and tells waiters of changes. Thread-safe.</summary>
internal sealed class RoundKeeper(IGossipMembers members, CacheLink link, Roster roster, ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly HashSet<NodeInstance> _informing = [];
    private volatile Round _round = Round.BeforeStart;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationToken _stopping;

    public Round Round => _round;

    /// <inheritdoc cref="Roster.HasEnded"/>
    public bool HasEnded => roster.HasEnded;

    /// <summary>Says why there is no round, and what to do. Null if there is one.</summary>
    public string? Obstacle
    {
        get
        {
            lock (_gate)
            {
                return _round.Id != Round.None ? null
                    : roster.HasEnded ? "The gossip node has left the cluster."
                    : roster.Disagreeing.Select(static member => member.Name).ToList() is [_, ..] names
                        ? $"These members do not answer, or see other members than this node: {string.Join(", ", names)}. 'gossip doctor' looks for the cause."
                        : "The gossip node has not started. Use the cache only once the host runs.";
            }
        }
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        _stopping = stopping;
        try
        {
            await foreach (var _ in members.WatchAsync(stopping).ConfigureAwait(false))
            {
                Change(roster => roster.OnView(members.View));
            }
        }
        finally
        {
            Change(static roster => roster.OnStopped());
        }
    }

    /// <summary>Waits until the round meets a condition.</summary>
    public async Task<Round> WaitAsync(Func<Round, bool> condition, CancellationToken cancellationToken)
    {
        while (true)
        {
            var (changed, round) = (_changed.Task, _round);
            if (condition(round))
            {
                return round;
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns false if the sender must try again.</summary>
    public bool OnStatus(NodeInstance from, NodeStatus status)
    {
        int? dropped = null;
        Change(roster => dropped = roster.OnStatus(from, status));
        if (dropped > 0)
        {
            logger.DroppedMissed(dropped.Value, from.Id.DisplayName);
        }

        return dropped is not null;
    }

    public void Change(Action<Roster> change)
    {
        lock (_gate)
        {
            change(roster);
            if (!ReferenceEquals(_round, roster.Round))
            {
                _round = roster.Round;
                Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            }

            foreach (var member in roster.Others.Where(member => roster.StatusFor(member.Instance) is not null && _informing.Add(member.Instance)))
            {
                _ = Task.Run(() => InformAsync(member), _stopping);
            }
        }
    }

    /// <summary>Sends the status until the node has the latest one, or is no member.</summary>
    private async Task InformAsync(ClusterMember member)
    {
        while (Next() is { } status)
        {
            var (_, error) = await link.AskAsync(member, status.ToRequest(), _stopping).ConfigureAwait(false);
            if (error is null)
            {
                Change(roster => roster.OnAcknowledged(member.Instance, status));
                continue;
            }

            if (error is NoHandlerException)
            {
                Change(roster => roster.OnNoCache(member.Instance));
            }

            await link.PauseAsync(_stopping).ConfigureAwait(false);
        }

        NodeStatus? Next()
        {
            lock (_gate)
            {
                var status = roster.StatusFor(member.Instance);
                if (status is null)
                {
                    _informing.Remove(member.Instance);
                }

                return status;
            }
        }
    }
}
