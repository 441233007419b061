namespace Gossip.Agreement;

/// <summary>
/// The queue of callers that want to read and then write. Each gets a turn, in the order of the requests. Turns are only a recommendation. So a turn
/// can end by a timeout, a new coordinator can start with an empty queue, and callers at other nodes need not be in it. Pure.
/// </summary>
/// <remarks>Without turns, the last winner has an advantage: it learns of the new version one round earlier than writers at other nodes.</remarks>
internal sealed class TurnQueue(AgreementOutbox outbox)
{
    /// <summary>The longest turn. A read and a write take some milliseconds, and up to this time on a bad network.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(250);

    /// <summary>The largest number of waiting turns. Further callers continue at once, without a turn.</summary>
    private const int MaxWaiting = 16 * 1024;

    /// <summary>
    /// The largest number of waiting turns of one node. It suffices for several callers that start together. It is low enough that callers at other nodes
    /// do not time out behind them. Further callers continue at once.
    /// </summary>
    public const int MaxPerNode = 64;

    private readonly LinkedList<Turn> _line = [];
    private readonly Dictionary<NodeId, int> _perNode = [];
    private readonly Dictionary<Turn, LinkedListNode<Turn>> _places = [];
    private Turn? _current;

    /// <summary>The time at which the current turn ends automatically.</summary>
    public long NextDeadline { get; private set; } = long.MaxValue;

    public int Waiting => _line.Count;

    /// <summary>Requests a turn.</summary>
    public void Ask(long now, Turn turn)
    {
        if (turn == _current || _places.ContainsKey(turn))
        {
            return;
        }

        var ofNode = _perNode.GetValueOrDefault(turn.Owner.Id);
        if (_line.Count >= MaxWaiting || ofNode >= MaxPerNode)
        {
            Grant(turn);
            return;
        }

        _perNode[turn.Owner.Id] = ofNode + 1;
        _places.Add(turn, _line.AddLast(turn));
        Advance(now);
    }

    /// <summary>Ends a turn, or cancels a waiting one.</summary>
    public void End(long now, Turn turn)
    {
        if (turn == _current)
        {
            _current = null;
        }
        else if (_places.TryGetValue(turn, out var place))
        {
            Remove(place);
        }

        Advance(now);
    }

    public void OnTick(long now)
    {
        if (now >= NextDeadline)
        {
            _current = null;
            Advance(now);
        }
    }

    private void Advance(long now)
    {
        if (_current is null && _line.First is { } next)
        {
            _current = next.Value;
            Remove(next);
            NextDeadline = now + LongestTurn.Ticks;
            Grant(next.Value);
        }
        else if (_current is null)
        {
            NextDeadline = long.MaxValue;
        }
    }

    private void Remove(LinkedListNode<Turn> place)
    {
        _line.Remove(place);
        _places.Remove(place.Value);
        if (--_perNode[place.Value.Owner.Id] == 0)
        {
            _perNode.Remove(place.Value.Owner.Id);
        }
    }

    private void Grant(Turn turn) => outbox.Turns.Add((turn.Owner.Id, new TurnMessage(TurnStep.Grant, turn)));
}

/// <summary>A request to write without conflicts.</summary>
/// <param name="Owner">The process start of the requesting node.</param>
/// <param name="Number">The number of the request at that node.</param>
internal readonly record struct Turn(NodeInstance Owner, ulong Number);

/// <summary>A message about a turn.</summary>
internal readonly record struct TurnMessage(TurnStep Step, Turn Turn);

/// <summary>The kinds of messages about turns. The numbers are on the wire.</summary>
internal enum TurnStep
{
    None = 0,

    /// <summary>The turn is requested.</summary>
    Ask = 1,

    /// <summary>The turn is granted.</summary>
    Grant = 2,

    /// <summary>The turn has ended, or is no longer wanted.</summary>
    End = 3,
}
