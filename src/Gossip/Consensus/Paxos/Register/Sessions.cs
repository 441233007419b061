using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The results of applied changes, by client session, kept for as long as a client may retry. A retry therefore gets the original result instead of
/// conflicting with its own first attempt.
/// </summary>
/// <remarks>Immutable. The results are part of the register's value, so they outlive the node that answered first.</remarks>
internal sealed class Sessions
{
    /// <summary>The maximum number of results per session. A client with more outstanding changes is told that the register is busy.</summary>
    public const int MaxOutstanding = 1024;

    /// <summary>
    /// The maximum size of one session, in bytes. The result of a table change takes about 20 bytes, so <see cref="MaxOutstanding"/> of them fit.
    /// </summary>
    public const int MaxSessionBytes = 64 * 1024;

    /// <summary>
    /// The maximum total size of all sessions, in bytes. The sessions must fit in one 4 MiB frame together with the table, which can take 3 MiB. Ten thousand
    /// nodes need about 700 000 bytes if each writes before the first session expires.
    /// </summary>
    /// <remarks>
    /// Results that clients may still request are never evicted to make room. Instead, further clients are told that the register is busy until idle sessions
    /// expire.
    /// </remarks>
    public const int MaxBytes = 768 * 1024;

    /// <summary>Sorts sessions the same way in every process, so that equal values are encoded identically.</summary>
    private static readonly Comparer<NodeInstance> Order = Comparer<NodeInstance>.Create(
        (a, b) => a.Id != b.Id ? a.Id.CompareTo(b.Id) : a.Generation.CompareTo(b.Generation));

    private readonly ImmutableSortedDictionary<NodeInstance, Session> _sessions;

    private Sessions(ImmutableSortedDictionary<NodeInstance, Session> sessions, int bytes)
    {
        _sessions = sessions;
        Bytes = bytes;
    }

    public static Sessions None { get; } = new(ImmutableSortedDictionary.Create<NodeInstance, Session>(Order), 0);

    public int Count => _sessions.Count;

    /// <summary>The approximate encoded size, in bytes.</summary>
    public int Bytes { get; }

    public IEnumerable<KeyValuePair<NodeInstance, Session>> All => _sessions;

    /// <summary>Collects decoded sessions. Of two with the same identity, the later one counts.</summary>
    public static Sessions Of(IEnumerable<KeyValuePair<NodeInstance, Session>> sessions)
    {
        if (!sessions.Any())
        {
            return None;
        }

        var all = None._sessions.ToBuilder();
        var bytes = 0;
        foreach (var (id, session) in sessions)
        {
            bytes += session.Bytes - (all.GetValueOrDefault(id)?.Bytes ?? 0);
            all[id] = session;
        }

        return new Sessions(all.ToImmutable(), bytes);
    }

    public bool Contains(NodeInstance session) => _sessions.ContainsKey(session);

    public Session? Find(NodeInstance id) => _sessions.GetValueOrDefault(id);

    public Sessions Remove(NodeInstance session) => new(_sessions.Remove(session), Bytes - BytesOf(session));

    /// <summary>Replaces a session.</summary>
    public Sessions With(NodeInstance id, Session session) => new(_sessions.SetItem(id, session), Bytes - BytesOf(id) + session.Bytes);

    private int BytesOf(NodeInstance session) => Find(session)?.Bytes ?? 0;
}

/// <summary>The results of one client.</summary>
/// <param name="FirstOutstanding">The lowest sequence number that the client may still request.</param>
/// <param name="Results">The results, in the order of their sequence numbers.</param>
/// <param name="Unknown">Encoded fields from newer library versions, which are preserved unchanged.</param>
[WireMessage(KeepsUnknown = true), KeyField(1, typeof(NodeInstance), Name = "Client")]
internal sealed partial record Session(
    [Field(2)] ulong FirstOutstanding,
    [Field(3)] ImmutableArray<SessionResult> Results,
    ReadOnlyMemory<byte> Unknown = default)
{
    /// <summary>The size of a session's identity and its first sequence number, in bytes.</summary>
    private const int Overhead = 44;

    public static Session Empty { get; } = new(0, []);

    public ImmutableArray<SessionResult> Results { get; init; } = IsAscending(Results) ? Results : Sort(Results);

    public int Bytes => Overhead + Unknown.Length + SessionResult.SizeOf(Results.AsSpan());

    private static bool IsAscending(ImmutableArray<SessionResult> results)
    {
        for (var i = 1; i < results.Length; i++)
        {
            if (results[i - 1].Sequence >= results[i].Sequence)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The format allows any order. Of two results with the same number, the later one counts.</summary>
    private static ImmutableArray<SessionResult> Sort(ImmutableArray<SessionResult> results) =>
        [.. results.Reverse().DistinctBy(static result => result.Sequence).OrderBy(static result => result.Sequence)];
}

/// <summary>An entry of the results of a session.</summary>
[WireMessage]
internal readonly partial record struct SessionResult([Field(1)] ulong Sequence, [Field(2)] ReadOnlyMemory<byte> Result)
{
    /// <summary>The encoding overhead of each result, in bytes.</summary>
    private const int Overhead = 10;

    public static int SizeOf(params ReadOnlySpan<SessionResult> results)
    {
        var bytes = 0;
        foreach (var each in results)
        {
            bytes += Overhead + each.Result.Length;
        }

        return bytes;
    }
}
