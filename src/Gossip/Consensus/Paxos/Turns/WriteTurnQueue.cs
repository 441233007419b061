using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The queue of callers that want to read and then write. One voter keeps it for the whole cluster. It lets one caller at a time do so, in request order, so
/// that the writes do not conflict. That write permit is called a turn. Turns are advisory: a turn can time out, another voter that takes over starts with
/// an empty queue, and a caller may write without a turn. Pure (no I/O or clocks).
/// </summary>
/// <remarks>Without turns, the last successful writer has an advantage: it learns of the new version one round earlier than writers on other nodes.</remarks>
internal sealed class WriteTurnQueue(PaxosOutbox outbox)
{
    /// <summary>The longest time a turn can last. A read and a write usually take a few milliseconds, but can take this long on a bad network.</summary>
    public static readonly TimeSpan MaxTurnDuration = TimeSpan.FromMilliseconds(250);

    /// <summary>The maximum number of queued turns. Further callers are granted a turn at once, even though another turn is in progress.</summary>
    private const int MaxWaiting = 16 * 1024;

    /// <summary>
    /// The maximum number of queued turns per node. Further callers on that node are granted a turn at once. The limit leaves room for several callers that
    /// start together. It is low enough that callers on other nodes do not time out behind them.
    /// </summary>
    public const int MaxPerNode = 64;

    private readonly LinkedList<WriteTurn> _queue = [];
    private readonly Dictionary<NodeId, int> _perNode = [];
    private readonly Dictionary<WriteTurn, LinkedListNode<WriteTurn>> _listNodes = [];
    private WriteTurn? _current;

    /// <summary>The time at which the current turn ends automatically.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public int WaitingCount => _queue.Count;

    public void Request(Instant now, WriteTurn turn)
    {
        if (turn == _current || _listNodes.ContainsKey(turn))
        {
            return;
        }

        var queuedForNode = _perNode.GetValueOrDefault(turn.Owner.Id);
        if (_queue.Count >= MaxWaiting || queuedForNode >= MaxPerNode)
        {
            Grant(turn);
            return;
        }

        _perNode[turn.Owner.Id] = queuedForNode + 1;
        _listNodes.Add(turn, _queue.AddLast(turn));
        Advance(now);
    }

    /// <summary>Ends a turn, or removes it from the queue if it has not started.</summary>
    public void End(Instant now, WriteTurn turn)
    {
        if (turn == _current)
        {
            _current = null;
        }
        else if (_listNodes.TryGetValue(turn, out var listNode))
        {
            Remove(listNode);
        }

        Advance(now);
    }

    public void OnTick(Instant now)
    {
        if (now >= NextDeadline)
        {
            _current = null;
            Advance(now);
        }
    }

    private void Advance(Instant now)
    {
        if (_current is not null)
        {
            return;
        }

        if (_queue.First is not { } next)
        {
            NextDeadline = Instant.Never;
            return;
        }

        _current = next.Value;
        Remove(next);
        NextDeadline = now + MaxTurnDuration;
        Grant(next.Value);
    }

    private void Remove(LinkedListNode<WriteTurn> listNode)
    {
        _queue.Remove(listNode);
        _listNodes.Remove(listNode.Value);
        var owner = listNode.Value.Owner.Id;
        _perNode[owner]--;
        if (_perNode[owner] == 0)
        {
            _perNode.Remove(owner);
        }
    }

    private void Grant(WriteTurn turn) => outbox.Turns.Add((turn.Owner.Id, new TurnMessage(TurnStep.Grant, turn)));
}

/// <summary>A request for a turn: a period in which one caller can read and then write without conflicts.</summary>
/// <param name="Owner">The requesting node and its generation.</param>
/// <param name="Number">The number of the request at that node.</param>
internal readonly record struct WriteTurn([Field(2)] NodeInstance Owner, [Field(3)] ulong Number);

/// <summary>A message about a turn.</summary>
[WireMessage]
internal readonly partial record struct TurnMessage([Field(1, IsRequired = true, Max = (long)TurnStep.End)] TurnStep Step, [Inline] WriteTurn Turn)
{
    public byte[] Encode() => WireEncoding.Encode(this, Write);
}

/// <summary>The kinds of messages about turns. The numbers are part of the wire format.</summary>
internal enum TurnStep
{
    None = 0,

    /// <summary>The turn is requested.</summary>
    Request = 1,

    /// <summary>The turn is granted.</summary>
    Grant = 2,

    /// <summary>The turn has ended, or is no longer wanted.</summary>
    End = 3,
}
