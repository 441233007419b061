using System.Runtime.InteropServices;

namespace Gossip.Paxos;

/// <summary>Adds the results of a batch to <see cref="Sessions"/>, and copies each changed session only once.</summary>
internal sealed class SessionsBuilder(Sessions start)
{
    private readonly Dictionary<NodeInstance, Draft> _drafts = [];
    private int _bytes = start.Bytes;

    /// <summary>Looks up a change, and gets its result if it has already been applied.</summary>
    public KnownResult FindResult(Change change, out ReadOnlyMemory<byte> result)
    {
        if (_drafts.TryGetValue(change.Id.Session, out var draft))
        {
            return FindResult(change, draft.FirstOutstanding, CollectionsMarshal.AsSpan(draft.Results), out result);
        }

        if (start.Find(change.Id.Session) is { } session)
        {
            return FindResult(change, session.FirstOutstanding, session.Results.AsSpan(), out result);
        }

        result = default;
        return change.Id.Sequence < change.FirstOutstanding ? KnownResult.Stale : KnownResult.None;
    }

    /// <summary>
    /// Stores the result of a change that has none yet, and removes the results that the client has stopped waiting for. Returns false if there is no room, in
    /// which case the change must not be applied.
    /// </summary>
    public bool TryAddResult(Change change, ReadOnlyMemory<byte> result)
    {
        var id = change.Id.Session;
        var draft = _drafts.GetValueOrDefault(id) ?? new Draft(start.Find(id));
        var results = CollectionsMarshal.AsSpan(draft.Results);
        var added = new SessionResult(change.Id.Sequence, result);
        var ended = change.FirstOutstanding > draft.FirstOutstanding ? CountBefore(results, change.FirstOutstanding) : 0;
        var sessionBytes = draft.Bytes - SessionResult.SizeOf(results[..ended]) + SessionResult.SizeOf(added);
        var growth = draft.IsNew ? sessionBytes : sessionBytes - draft.Bytes;
        var exceedsTotal = growth > 0 && _bytes + growth > Sessions.MaxBytes;
        if (exceedsTotal || sessionBytes > Sessions.MaxSessionBytes)
        {
            return false;
        }

        draft.Results.Insert(CountBefore(results, added.Sequence), added);
        draft.Results.RemoveRange(0, ended);
        draft.FirstOutstanding = Math.Max(draft.FirstOutstanding, change.FirstOutstanding);
        draft.Bytes = sessionBytes;
        draft.IsNew = false;
        _drafts[id] = draft;
        _bytes += growth;
        return true;
    }

    public Sessions Build()
    {
        var sessions = start;
        foreach (var (id, draft) in _drafts)
        {
            sessions = sessions.With(id, draft.ToSession());
        }

        return sessions;
    }

    private static KnownResult FindResult(Change change, ulong storedFirst, ReadOnlySpan<SessionResult> results, out ReadOnlyMemory<byte> result)
    {
        result = default;
        var sequence = change.Id.Sequence;
        var firstOutstanding = Math.Max(storedFirst, change.FirstOutstanding);
        if (sequence < firstOutstanding)
        {
            return KnownResult.Stale;
        }

        var index = CountBefore(results, sequence);
        if (index < results.Length && results[index].Sequence == sequence)
        {
            result = results[index].Result;
            return KnownResult.Found;
        }

        return sequence >= firstOutstanding + Sessions.MaxOutstanding ? KnownResult.TooMany : KnownResult.None;
    }

    private static int CountBefore(ReadOnlySpan<SessionResult> results, ulong sequence)
    {
        var index = results.BinarySearch(new SoughtSequence(sequence));
        return index < 0 ? ~index : index;
    }

    private readonly record struct SoughtSequence(ulong Sequence) : IComparable<SessionResult>
    {
        public int CompareTo(SessionResult other) => Sequence.CompareTo(other.Sequence);
    }

    /// <summary>A session that the batch changes.</summary>
    private sealed class Draft
    {
        private readonly ReadOnlyMemory<byte> _unknown;

        public Draft(Session? stored)
        {
            var session = stored ?? Session.Empty;
            _unknown = session.Unknown;
            IsNew = stored is null;
            FirstOutstanding = session.FirstOutstanding;
            Results = [.. session.Results];
            Bytes = session.Bytes;
        }

        /// <summary>Whether the total size does not include it yet.</summary>
        public bool IsNew { get; set; }

        public ulong FirstOutstanding { get; set; }

        public List<SessionResult> Results { get; }

        public int Bytes { get; set; }

        public Session ToSession() => new(FirstOutstanding, [.. Results], _unknown);
    }
}

internal enum KnownResult
{
    /// <summary>No result is stored for the change.</summary>
    None,

    /// <summary>The change has been applied, and its result is stored.</summary>
    Found,

    /// <summary>The client has abandoned the change, so it must not be applied.</summary>
    Stale,

    /// <summary>The client has too many outstanding changes.</summary>
    TooMany,
}
