using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Saves voters that differ after a takeover from exchanging whole values. Each names its last few values, and gets the batches since the latest one that is an
/// ancestor of the wanted value. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The receiver rebuilds the value and checks its digest, so Paxos sees the original message. Batches are much shorter than a <see cref="StateTransfer"/>,
/// which always sends all locks and the history for watches.
/// </remarks>
internal sealed class DeltaNegotiation(PaxosContext context)
{
    /// <summary>The number of the acceptor's values that are kept. A takeover leaves a voter with one or two that were never chosen.</summary>
    private const int MaxValues = 8;

    /// <summary>The size of a delta from which it pays to check whether the whole value is shorter.</summary>
    private const int LongDeltaBytes = 64 * 1024;

    private readonly RecentBatches _batches = new();

    /// <summary>The acceptor's values, the latest first.</summary>
    private readonly List<RegisterValue> _values = [];

    /// <summary>The values that each voter has named last.</summary>
    private readonly Dictionary<NodeId, ImmutableArray<Position>> _basesOfVoters = [];

    /// <summary>The time at which an idle node drops all but its present value.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    private ImmutableArray<Position> OwnBases => [.. _values.Select(static value => value.Position)];

    /// <summary>Rebuilds the value of an accept request that starts from an earlier value of the acceptor.</summary>
    public AcceptorRequest Expand(AcceptorRequest request)
    {
        if (request is not Accept accept || context.Acceptor.Value is not { } held)
        {
            return request;
        }

        if (accept.Delta.Base == held.Position || accept.Ballot < context.Acceptor.PromisedBallot || Rebuild(accept.Delta) is not { } value)
        {
            return request;
        }

        var delta = _batches.Find([held.Position], value.Position);
        return accept with { Delta = delta ?? ValueDelta.Of(value) };
    }

    /// <summary>Records which values a voter has, and rebuilds the value of its promise.</summary>
    public AcceptorReply Expand(AcceptorReply reply)
    {
        switch (reply)
        {
            case MissingBaseReply needs when IsVoter(reply.From):
                _basesOfVoters[reply.From.Node] = needs.Held == Position.None ? [] : [needs.Held, .. needs.Bases];
                return reply;
            case Promise promise when IsVoter(reply.From):
                _basesOfVoters[reply.From.Node] = [promise.Delta.After, .. promise.Bases];
                return Expand(promise);
            default:
                return reply;
        }
    }

    /// <summary>Handles what the acceptor has made of a request. Returns the reply to send.</summary>
    public AcceptorReply Shorten(AcceptorRequest request, AcceptorReply reply, AcceptorRecord? record)
    {
        if (record is AcceptRecord accepted)
        {
            _batches.Add(accepted.Delta);
        }

        return (request, reply) switch
        {
            (Prepare prepare, Promise promise) => promise with { Delta = Shorten(promise.Delta, prepare), Bases = OwnBases },
            (Query query, QueryReply { Delta.Full: not null } report) => report with { Delta = Shorten(report.Delta, [query.Known]) },
            (_, MissingBaseReply needs) => needs with { Bases = OwnBases },
            _ => reply,
        };
    }

    /// <summary>Shortens the requests in the outbox, from an index on. Call it at the end of each call to the engine.</summary>
    public void Update(Instant now, int firstRequest)
    {
        TrackValues(now);
        var requests = context.Outbox.Requests;
        for (var i = firstRequest; i < requests.Count; i++)
        {
            switch (requests[i])
            {
                case (var to, Prepare prepare) when prepare.Known != Position.None:
                    requests[i] = (to, prepare with { Bases = OwnBases });
                    break;
                case (var to, Accept { Delta.Full: not null } accept) when _basesOfVoters.TryGetValue(to, out var bases):
                    if (context.Proposer.RunningRound is { } round)
                    {
                        _batches.Add(round); // this node's acceptor has not seen it yet
                    }

                    requests[i] = (to, accept with { Delta = Shorten(accept.Delta, bases) });
                    break;
            }
        }
    }

    private bool IsVoter(AcceptorId acceptor) => context.Proposer.Configuration is { Epoch: > 0 } voters && voters.Contains(acceptor);

    private void TrackValues(Instant now)
    {
        if (now >= NextDeadline)
        {
            NextDeadline = Instant.Never;
            _values.Clear();
            _batches.Clear();
            _basesOfVoters.Clear();
        }

        if (context.Acceptor.Value is not { Configuration.Epoch: > 0 } value)
        {
            _values.Clear();
            return;
        }

        if (_values is [var latest, ..] && latest.Position == value.Position)
        {
            _values[0] = value;
            return;
        }

        if (_values.Count == MaxValues)
        {
            _values.RemoveAt(MaxValues - 1);
        }

        _values.Insert(0, value);
        if (_values.Count > 1)
        {
            NextDeadline = now + context.Setup.TransferTiming.Retention;
        }
    }

    private Promise Expand(Promise promise)
    {
        if (Rebuild(promise.Delta) is { } value)
        {
            return promise with { Delta = ValueDelta.Of(value) };
        }

        var isOnlyPosition = promise.Delta is { Full: null, Batches.IsEmpty: true };
        var isSameEpoch = context.Acceptor.Register == context.Proposer.Register;
        return isOnlyPosition && isSameEpoch ? FullValueAccessor.WithLaterValue(promise, context.Acceptor) ?? promise : promise;
    }

    private RegisterValue? Rebuild(ValueDelta delta)
    {
        if (delta.Full is not null || _values.Find(value => value.Position == delta.Base) is not { } basis)
        {
            return null;
        }

        if (delta.ApplyTo(basis) is not { } rebuilt)
        {
            _values.Remove(basis); // naming it again would only bring the same batches
            return null;
        }

        _batches.Add(delta);
        return rebuilt;
    }

    /// <summary>An acceptor that is far behind the proposer sends only its position. In the rare case that the proposer needs the value, it asks.</summary>
    private ValueDelta Shorten(ValueDelta delta, Prepare prepare)
    {
        var shortest = Shorten(delta, [prepare.Known, .. prepare.Bases]);
        var isBehind = !prepare.Bases.IsEmpty && delta.After.Revision <= prepare.Known.Revision;
        return shortest.Full is not null && isBehind ? new ValueDelta(delta.After, [], null, delta.After) : shortest;
    }

    private ValueDelta Shorten(ValueDelta delta, ImmutableArray<Position> bases)
    {
        if (delta.Full is not { Configuration.Epoch: > 0 } whole || _batches.Find(bases, delta.After) is not { } batches)
        {
            return delta;
        }

        var bytes = batches.Batches.Sum(static batch => batch.Encoded.Length);
        var isWholeShorter = bytes > LongDeltaBytes && !whole.State.IsLarge && whole.Encoded.Length < bytes;
        return isWholeShorter ? delta : batches with { Result = whole.State is StatePlaceholder ? null : whole };
    }
}
