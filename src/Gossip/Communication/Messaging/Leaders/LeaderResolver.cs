using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Names the nodes that one call to a leader tries, until its timeout.</summary>
internal sealed class LeaderResolver(INodeContext node, MessagingService messaging, KnownLeaders leaders, string election, TimeSpan timeout)
{
    private readonly Instant _deadline = node.TimeProvider.GetInstant() + timeout;
    private LeaderLookup? _tried;
    private string? _problem;
    private int _lookups;

    /// <summary>The node of the latest attempt.</summary>
    public NodeInstance Leader { get; private set; }

    /// <summary>The time for the latest attempt.</summary>
    public TimeSpan TimeLeft { get; private set; }

    /// <summary>Whether the latest node is the one that was remembered. If it fails the target's conditions, no refusal shows whether it still leads.</summary>
    public bool IsFirstAnswer => _lookups == 1;

    /// <summary>Says why no node was tried.</summary>
    public SelectorDescription SelectorDescription => new LeaderSelectorDescription(election, _problem);

    /// <summary>Waits for a node that is said to lead, and responds. Returns null at the timeout.</summary>
    public async ValueTask<Target?> NextAsync(CancellationToken cancellationToken)
    {
        while (await WaitAsync(leaders.FindAsync(election, wrong: _tried), cancellationToken).ConfigureAwait(false) is { } lookup)
        {
            _tried = lookup;
            _lookups++;
            _problem = lookup.Leader is { } named ? Validate(named) : lookup.Failure;
            if (lookup.Leader is { } leader && _problem is null)
            {
                Leader = leader;
                return leader.Id == node.Self.Id ? new Target.SenderItself() : Target.Node(leader.Id);
            }
        }

        return null;
    }

    /// <summary>A message to a node that may have crashed could not be sent again, so it waits for that node's return or its successor.</summary>
    private string? Validate(NodeInstance leader)
    {
        var recipient = Target.Recipient.InView(node.View, leader.Id).ResolveClient(node.Clients);
        return recipient switch
        {
            { IsLocal: true } or { IsClient: true } => null,
            { Member: null } => $"Its leader {leader} is no member that this node knows. A leader that is a client is reached only by its members.",
            { IsPresent: false } or { Member.IsSuspected: true } => $"Its leader {leader} does not respond, and no other node has taken over yet.",
            { Member: var member } when SiloMetadata.IsStopping(member) => $"Its leader {leader} is stopping, and no other node has taken over yet.",
            _ => null,
        };
    }

    private async ValueTask<LeaderLookup?> WaitAsync(Task<LeaderLookup> lookup, CancellationToken cancellationToken)
    {
        if (!lookup.IsCompleted && _deadline - node.TimeProvider.GetInstant() is { Ticks: > 0 } left)
        {
            Task wait = lookup.WaitAsync(left, GuardedTimeProvider.Unwrap(node.TimeProvider), cancellationToken);
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
        messaging.ThrowIfStopping();
        TimeLeft = _deadline - node.TimeProvider.GetInstant();
        return lookup.IsCompleted && TimeLeft > TimeSpan.Zero ? await lookup.ConfigureAwait(false) : null;
    }
}
