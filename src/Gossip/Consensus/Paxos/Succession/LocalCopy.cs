using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Describes this node's latest copy of a register, from which a successor can start. Pure (no I/O or clocks).</summary>
internal sealed class LocalCopy(PaxosContext context)
{
    private RegisterValue? _currentCopy;
    private Instant _currentCopySince;
    private long _maxHeight;
    private ulong _lastSearchTag;

    /// <summary>The copy that <see cref="ReplicaRescue"/> has fetched from another member, or null.</summary>
    public RegisterCopy? Rescued { get; set; }

    /// <summary>Records a height (version number) of the state that a member has reported.</summary>
    public void OnHeight(long height) => _maxHeight = Math.Max(_maxHeight, height);

    /// <summary>Records when this node got its current copy of the register, and the greatest height (version number) of the state that it has seen.</summary>
    public void Update(Instant now)
    {
        OnHeight(context.Client.KnownHeight);
        var held = context.HistoryId.IsNone ? null : GetLatestCopy(context.HistoryId.Incarnation).Value;
        if (!ReferenceEquals(held, _currentCopy))
        {
            _currentCopy = held;
            _currentCopySince = now;
            OnHeight(held?.State.Height ?? 0);
        }
    }

    public void OnRequest(Instant now, NodeInstance from, RegisterCopyRequest request, bool isLeaving)
    {
        var copy = DescribeCopy(now, request.Register.Id, request.WantsValue) with
        {
            Tag = request.Tag,
            Consent = context.Listing?.Consent.Answer(now, request) ?? Guid.Empty,
            IsLeaving = isLeaving,
        };
        context.Outbox.Replies.Add(new DurableReply(from, copy, null, null));
    }

    /// <summary>Starts a search for the latest copy of the node's register, with this node's copy as the first answer.</summary>
    public RegisterCopySearch BeginSearch(Instant now) => new(
        context.HistoryId.Incarnation,
        context.Configuration!,
        ++_lastSearchTag,
        context.Setup.QuorumRecoveryTiming,
        DescribeCopy(now, context.HistoryId.Incarnation, withValue: true));

    private RegisterCopy DescribeCopy(Instant now, Guid incarnation, bool withValue)
    {
        var (held, ballot) = GetLatestCopy(incarnation);
        var configuration = context.HistoryId.Incarnation == incarnation ? context.Configuration : held?.Configuration;
        var register = held?.GetRegisterId(default) ?? default;

        // A successor can be lost before any other node has a copy of it.
        var ancestor = held is null && context.HistoryId.Incarnation == incarnation ? FindAncestorCopy() : null;
        held ??= ancestor;
        return new RegisterCopy(
            register,
            ballot,
            held?.Position ?? Position.None,
            Math.Max(_maxHeight, held?.State.Height ?? 0),
            TimeSpan.Max(now - _currentCopySince, TimeSpan.Zero),
            configuration,
            withValue ? held : null)
        {
            From = context.Setup.Acceptor,
            Remoteness = ancestor is null ? 0 : context.HistoryId.Ordinal - 1 - ancestor.HistoryId.Ordinal,
        };
    }

    private RegisterValue? FindAncestorCopy() =>
        new[] { context.Acceptor.Value, context.Acceptor.PreviousValue, context.Acceptor.Staged, context.Proposer.Chosen, context.Client.Known, Rescued?.Value }
            .Where(value => value is { Configuration.Epoch: > 0 } && value.HistoryId.Ordinal < context.HistoryId.Ordinal)
            .MaxBy(static value => (value!.HistoryId.Ordinal, value.Position.Revision));

    /// <summary>
    /// Gets this node's latest copy of a register, and the ballot of that copy. The copy may have been accepted here without being chosen by a majority.
    /// </summary>
    private (RegisterValue? Value, Ballot Ballot) GetLatestCopy(Guid incarnation)
    {
        (RegisterValue? Value, Ballot Ballot) best = default;
        ReadOnlySpan<(RegisterValue? Value, Ballot Ballot)> all =
        [
            (context.Acceptor.Value, context.Acceptor.AcceptedBallot),
            (context.Acceptor.PreviousValue, context.Acceptor.PreviousBallot),
            (context.Acceptor.Staged, context.Acceptor.StagedBallot),
            (context.Proposer.Chosen, context.Proposer.ChosenBallot),
            (context.Client.Known, context.Client.KnownBallot),
            (Rescued?.Value, Rescued?.Accepted ?? default),
        ];
        foreach (var (value, ballot) in all)
        {
            if (value is not { Configuration.Epoch: > 0 } || value.HistoryId.Incarnation != incarnation)
            {
                continue;
            }

            if (best.Value is null || Rank(value, ballot).CompareTo(Rank(best.Value, best.Ballot)) > 0)
            {
                best = (value, ballot);
            }
        }

        return best;

        static (long Epoch, Ballot Ballot, long Revision) Rank(RegisterValue value, Ballot ballot) =>
            (value.Configuration.Epoch, ballot, value.Position.Revision);
    }
}
