using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Asks the members for their copies of a register, and fetches the latest one. The result includes every chosen (committed) change that a reachable member
/// still has. It may also include changes that were accepted but never chosen, which are then treated as chosen. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The search never goes on without a present member that may have a later copy, however slow that member is. <see cref="Awaited"/> names it.
/// </remarks>
internal sealed class RegisterCopySearch(Guid incarnation, Configuration voters, ulong tag, QuorumRecoveryTiming timing, RegisterCopy own)
{
    private readonly HashSet<NodeId> _asked = [];
    private readonly Dictionary<NodeId, RegisterCopy> _copies = new() { [own.From.Node] = own };
    private NodeId _source;
    private Instant _deadline = Instant.Never;
    private Instant _retryAt;
    private bool _skipsObservers;

    /// <summary>The incarnation of the register.</summary>
    public Guid Incarnation => incarnation;

    /// <summary>Whether the best answer so far is good enough, because the search is repeated and decides nothing.</summary>
    public bool SkipsSilent { get; set; }

    /// <summary>The answers so far, the latest copy first.</summary>
    public ImmutableArray<RegisterCopy> Copies => [.. _copies.Values.OrderByDescending(reported => reported.Rank).ThenBy(reported => reported.From.Node)];

    /// <summary>The greatest height (version number) of the state that any member has seen.</summary>
    public long Height { get; private set; } = own.Height;

    /// <summary>A member that has not answered yet, or has not sent its value. Null if there is none.</summary>
    public PaxosPeer? Awaited { get; private set; }

    public static string DescribeAwaited(PaxosPeer peer, string register) =>
        $"{peer} {(peer.Announcement is null ? "is still opening" : "has not sent its copy of")} the {register}, and may have the latest data. "
        + "Wait for it, or stop that node if it is stuck";

    /// <summary>Whether the search has made no progress for <see cref="QuorumRecoveryTiming.CopyTimeout"/>.</summary>
    public bool IsStalled(Instant now) => now >= _deadline;

    public bool ExpectsAnswer(Instant now) => Awaited is not null && !IsStalled(now);

    /// <summary>Handles an answer. Returns false when it does not belong to this search.</summary>
    public bool OnReply(RegisterCopy copy)
    {
        if (copy.Tag != tag || !_asked.Contains(copy.From.Node))
        {
            return false;
        }

        _copies[copy.From.Node] = copy;
        Height = Math.Max(Height, copy.Height);
        return true;
    }

    /// <summary>Handles a chunk of a large state. While chunks arrive, the search is not stalled.</summary>
    public void OnProgress(Instant now) => _deadline = now + timing.CopyTimeout;

    /// <summary>Continues the search, and sends the next requests.</summary>
    /// <param name="now">The time.</param>
    /// <param name="peers">The other members.</param>
    /// <param name="requests">Receives the requests.</param>
    /// <param name="fetch">Whether to also fetch the value of the latest copy.</param>
    /// <returns>
    /// The latest copy with its value, or an answer without a value if no member has a copy. Null while the search is in progress, and whenever
    /// <paramref name="fetch"/> is false.
    /// </returns>
    public RegisterCopy? Update(Instant now, IReadOnlyCollection<PaxosPeer> peers, List<(NodeId To, AcceptorRequest Request)> requests, bool fetch)
    {
        _deadline = Instant.Min(_deadline, now + timing.CopyTimeout);
        var isDue = now >= _retryAt;
        if (isDue)
        {
            _retryAt = now + timing.RetryInterval;
        }

        var silent = peers.Where(peer => MustAnswer(peer) && !_copies.ContainsKey(peer.Id)).ToList();
        foreach (var peer in silent.Where(peer => isDue && peer.Announcement is not null))
        {
            Ask(peer.Id, peer.Announcement!.ReplicaId, wantsValue: false, requests);
        }

        // A node that never votes has at most what it has read, so it holds the search up only while no other member has a copy.
        _skipsObservers |= IsStalled(now) && Copies[0].Position != Position.None;
        Awaited = silent.Find(peer => !MaySkip(peer));
        var hasEnoughAnswers = Awaited is null || SkipsSilent;
        return fetch && hasEnoughAnswers ? Fetch(now, isDue, peers, requests) : null;
    }

    private bool MustAnswer(PaxosPeer peer) => peer.IsPresent && (peer.Announcement is not null || peer.MayHaveUnopenedCopy(voters));

    private bool MaySkip(PaxosPeer peer) => _skipsObservers && peer.Announcement is { IsObserver: true } && !voters.HasVoterOn(peer.Id);

    private RegisterCopy? Fetch(Instant now, bool isDue, IReadOnlyCollection<PaxosPeer> peers, List<(NodeId To, AcceptorRequest Request)> requests)
    {
        var copies = Copies;
        var latest = copies[0];
        if (copies.FirstOrDefault(copy => copy.Rank == latest.Rank && (copy.Value is not null || copy.Position == Position.None)) is { } complete)
        {
            return complete;
        }

        if (_source != latest.From.Node)
        {
            _source = latest.From.Node;
            isDue = true;
            OnProgress(now);
        }

        Awaited = peers.FirstOrDefault(peer => peer.Id == _source);
        if (Awaited is { IsPresent: true } && isDue)
        {
            Ask(_source, latest.From.ReplicaId, wantsValue: true, requests);
        }
        else if (Awaited is not { IsPresent: true } && now - _deadline >= timing.MissingDelay)
        {
            _copies.Remove(_source); // the member has not returned, so the next best copy is used
            _asked.Remove(_source);
        }

        return null;
    }

    private void Ask(NodeId node, Guid replicaId, bool wantsValue, List<(NodeId To, AcceptorRequest Request)> requests)
    {
        _asked.Add(node);
        requests.Add((node,
            new RegisterCopyRequest(wantsValue) { Register = new RegisterId(incarnation, 0), To = new AcceptorId(node, replicaId), Tag = tag }));
    }
}
