using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Notes which rounds each voter has accepted, also after a majority has decided them. So the coordinator knows who stays behind. Pure (no I/O or clocks).
/// </summary>
internal sealed class AcceptorLagTracker
{
    /// <summary>The time for which a running voter may lack a change.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(10);

    /// <summary>An hour. Beyond that, the oldest span grows.</summary>
    private const int MaxSpans = 3600;

    private static readonly TimeSpan SpanLength = TimeSpan.FromSeconds(1);

    /// <summary>A lag is announced this often, and a voter is asked for a lost vote after this time.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(4);

    private readonly List<Rounds> _spans = [];
    private readonly Dictionary<AcceptorId, ulong> _acceptedTags = [];
    private readonly Dictionary<AcceptorId, Instant> _absentAt = [];
    private long _changes;
    private int _proposedChanges;
    private Instant _lastRoundAt;
    private Instant _announcedAt;

    /// <summary>The voters that have been behind for <see cref="MaxLag"/>. It stays the same array until they are announced again.</summary>
    public ImmutableArray<VoterLag> Lags { get; private set; } = [];

    public void OnProposed(int changes) => _proposedChanges = changes;

    public void OnChosen(Instant now, ulong tag)
    {
        if (_spans is [.., var last] && now - last.Start < SpanLength)
        {
            _spans[^1] = last with { LastTag = tag };
        }
        else
        {
            _spans.Add(new(now, tag, _changes));
        }

        if (_spans.Count > MaxSpans)
        {
            _spans[0] = _spans[0] with { LastTag = _spans[1].LastTag };
            _spans.RemoveAt(1);
        }

        _changes += _proposedChanges;
        _lastRoundAt = now;
    }

    /// <summary>Tags rise, and each request has the latest value. So a vote confirms all rounds up to its tag.</summary>
    public void OnAccepted(AcceptorId voter, ulong tag) => _acceptedTags[voter] = Math.Max(tag, _acceptedTags.GetValueOrDefault(voter));

    /// <summary>Updates <see cref="Lags"/>, and returns the voters that must be offered the last value again, because no further round would do that.</summary>
    /// <param name="now">The time.</param>
    /// <param name="voters">The voters.</param>
    /// <param name="isPresent">Whether a voter runs. One that returns gets the whole time to catch up.</param>
    public List<AcceptorId> Check(Instant now, ImmutableArray<AcceptorId> voters, Predicate<AcceptorId> isPresent)
    {
        var confirmedByAll = voters.Min(_acceptedTags.GetValueOrDefault);
        _spans.RemoveAll(span => span.LastTag <= confirmedByAll);
        foreach (var absent in voters.Where(voter => !isPresent(voter)))
        {
            _absentAt[absent] = now;
        }

        var behind = voters.Where(voter => isPresent(voter)).Select(voter => FindLag(now, voter)).OfType<VoterLag>().ToList();
        Announce(now, [.. behind.Where(lag => lag.Time >= MaxLag && !HasJustReturned(now, lag.Voter))]);
        if (behind is [] || now - _lastRoundAt < Period)
        {
            return [];
        }

        _lastRoundAt = now;
        return behind.ConvertAll(static lag => lag.Voter);
    }

    /// <summary>Forgets all, because this node no longer knows the latest round.</summary>
    public void Reset()
    {
        _spans.Clear();
        _acceptedTags.Clear();
        _absentAt.Clear();
        Lags = [];
    }

    private bool HasJustReturned(Instant now, AcceptorId voter) => _absentAt.TryGetValue(voter, out var absentAt) && now - absentAt < MaxLag;

    private VoterLag? FindLag(Instant now, AcceptorId voter)
    {
        var accepted = _acceptedTags.GetValueOrDefault(voter);
        var oldest = _spans.FindIndex(span => span.LastTag > accepted);
        return oldest < 0 ? null : new(voter, _changes - _spans[oldest].ChangesBefore, now - _spans[oldest].Start);
    }

    private void Announce(Instant now, ImmutableArray<VoterLag> lags)
    {
        var areSameVoters = lags.Select(static lag => lag.Voter).SequenceEqual(Lags.Select(static lag => lag.Voter));
        var isDue = !lags.IsEmpty && now - _announcedAt >= Period;
        if (!areSameVoters || isDue)
        {
            Lags = lags;
            _announcedAt = now;
        }
    }

    /// <summary>The rounds of about a second.</summary>
    private readonly record struct Rounds(Instant Start, ulong LastTag, long ChangesBefore);
}
