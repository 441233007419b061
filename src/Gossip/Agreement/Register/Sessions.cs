using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// The results of applied changes, while their clients may repeat the request. So a repeated request gets the true result instead of a conflict with
/// itself. Immutable, and a part of the value, so it survives the node that answered first.
/// </summary>
internal sealed class Sessions
{
    /// <summary>The maximum number of results of one session. A client with more waiting changes gets a busy answer.</summary>
    public const int MaxOutstanding = 1024;

    /// <summary>
    /// The largest size of one session in bytes. Results of a table have about twenty bytes, so <see cref="MaxOutstanding"/> of them fit.
    /// </summary>
    public const int MaxSessionBytes = 64 * 1024;

    /// <summary>
    /// The largest size of all sessions in bytes. A value must fit one frame of 4 MiB, of which a table takes 3 MiB. Ten thousand nodes that all
    /// write within the retention time need about 700 000 bytes. Results that clients may still request are never removed for lack of room: further
    /// clients get a busy answer until idle sessions expire.
    /// </summary>
    public const int MaxBytes = 768 * 1024;

    /// <summary>Orders sessions equally in every process, so that equal values have equal bytes.</summary>
    private static readonly Comparer<NodeInstance> Order = Comparer<NodeInstance>.Create(
        (a, b) => a.Id != b.Id ? a.Id.CompareTo(b.Id) : a.Generation.CompareTo(b.Generation));

    private readonly ImmutableSortedDictionary<NodeInstance, Session> _sessions;

    private Sessions(ImmutableSortedDictionary<NodeInstance, Session> sessions, int bytes) => (_sessions, Bytes) = (sessions, bytes);

    public static Sessions None { get; } = new(ImmutableSortedDictionary.Create<NodeInstance, Session>(Order), 0);

    public int Count => _sessions.Count;

    /// <summary>The approximate size in a value, in bytes.</summary>
    public int Bytes { get; }

    public IEnumerable<KeyValuePair<NodeInstance, Session>> All => _sessions;

    public bool Contains(NodeInstance session) => _sessions.ContainsKey(session);

    /// <summary>Gets the known result of a change, or that it is void or unknown.</summary>
    public KnownResult FindResult(Change change, out ReadOnlyMemory<byte> result)
    {
        result = default;
        if (change.Id.Sequence < change.FirstOutstanding)
        {
            return KnownResult.Void;
        }

        if (!_sessions.TryGetValue(change.Id.Session, out var session))
        {
            return KnownResult.None;
        }

        if (change.Id.Sequence < session.FirstOutstanding)
        {
            return KnownResult.Void;
        }

        return session.Results.TryGetValue(change.Id.Sequence, out result)
            ? KnownResult.Result
            : Math.Max(session.FirstOutstanding, change.FirstOutstanding) + MaxOutstanding <= change.Id.Sequence ? KnownResult.TooMany : KnownResult.None;
    }

    /// <summary>
    /// Stores a result, and removes those for which the client no longer waits. Returns false when there is no room. Then the change must not happen.
    /// </summary>
    public bool TryRemember(Change change, ReadOnlyMemory<byte> result, out Sessions after)
    {
        var session = _sessions.GetValueOrDefault(change.Id.Session, Session.New);
        var first = Math.Max(session.FirstOutstanding, change.FirstOutstanding);
        var results = session.Results.RemoveRange(session.Results.Keys.TakeWhile(sequence => sequence < first));
        var next = new Session(first, results.SetItem(change.Id.Sequence, result), session.Unknown);
        after = With(change.Id.Session, next);
        return next.Bytes <= MaxSessionBytes && (after.Bytes <= MaxBytes || after.Bytes <= Bytes);
    }

    public Sessions Forget(NodeInstance session) => new(_sessions.Remove(session), Bytes - BytesOf(session));

    /// <summary>Replaces a session.</summary>
    public Sessions With(NodeInstance id, Session session) => new(_sessions.SetItem(id, session), Bytes - BytesOf(id) + session.Bytes);

    private int BytesOf(NodeInstance session) => _sessions.TryGetValue(session, out var known) ? known.Bytes : 0;
}

/// <summary>The results of one client.</summary>
/// <param name="FirstOutstanding">The lowest sequence number that the client may still request.</param>
/// <param name="Results">The results by sequence number.</param>
/// <param name="Unknown">Fields that only later versions know.</param>
internal sealed record Session(ulong FirstOutstanding, ImmutableSortedDictionary<ulong, ReadOnlyMemory<byte>> Results, ReadOnlyMemory<byte> Unknown = default)
{
    /// <summary>The size of a session's identity and its first sequence number, in bytes.</summary>
    private const int Overhead = 44;

    /// <summary>The size of a result beyond its own bytes.</summary>
    private const int ResultOverhead = 10;

    public static Session New { get; } = new(0, ImmutableSortedDictionary<ulong, ReadOnlyMemory<byte>>.Empty);

    public int Bytes { get; } = Overhead + Unknown.Length + Results.Values.Sum(static result => result.Length + ResultOverhead);
}

internal enum KnownResult
{
    /// <summary>The value does not contain the change.</summary>
    None,

    /// <summary>The change was applied, and has this result.</summary>
    Result,

    /// <summary>The client gave up the change. It must not be applied.</summary>
    Void,

    /// <summary>The client has too many waiting changes.</summary>
    TooMany,
}
