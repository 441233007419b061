using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// This node's end of the lanes to one generation of another node. It sends calls and answers, and reacts when that node disconnects or leaves. Thread-safe.
/// </summary>
internal sealed class LanePeer : AnswerPath
{
    /// <summary>The number of messages at which a burst is sent in part, so that the other node can begin. Smaller batches cost more than they gain.</summary>
    private const int CallsPerBatch = 128;

    /// <summary>Like <see cref="CallsPerBatch"/>, but for requests. A request takes about four times as long as a message.</summary>
    private const int RequestsPerBatch = 32;

    private readonly LaneTable _table;
    private readonly LaneEngine _engine;
    private readonly SendResult _handled;

    public LanePeer(LaneTable table, NodeInstance instance)
    {
        _table = table;
        Instance = instance;
        Datagrams = new DatagramOutbox(table.Host, instance, table.Context.Counters);
        Lane = new LaneDriver(table, instance);
        Reader = new LaneReader(instance, Lane);
        _engine = Lane.Engine;
        _handled = new Answer(SendOutcome.Handled).ToResult(instance);
    }

    public NodeInstance Instance { get; }

    public LaneDriver Lane { get; }

    public LaneReader Reader { get; }

    /// <summary>What <see cref="FollowSilence"/> has found last.</summary>
    public bool IsSilent { get; private set; }

    public FlowLimits Limits => _table.Context.Limits;

    public OrderedWorkQueue Callers => _table.Callers;

    /// <summary>Sends the best-effort messages to the other node. They do not use the lanes.</summary>
    public DatagramOutbox Datagrams { get; }

    /// <inheritdoc cref="LaneEngine.IdleSince"/>
    public Instant? IdleSince => Lane.Read(static engine => engine.IdleSince);

    /// <inheritdoc cref="LaneCalls.HasSpareMemory"/>
    public bool HasSpareMemory => Lane.Read(static engine => engine.Calls.HasSpareMemory);

    /// <inheritdoc cref="LaneCalls.Count"/>
    public int Count => Lane.Read(static engine => engine.Calls.Count);

    /// <inheritdoc cref="LaneEngine.HasRoomToPost"/>
    public bool HasRoomToPost => Lane.Read(static engine => engine.HasRoomToPost);

    /// <summary>The latest result of a <see cref="FanOut"/> whose first lane leads to this node. The next one mostly equals it.</summary>
    public SendResult? LastFanOutResult { get; set; }

    public SendResult ToResult(in Answer answer) => answer.Outcome == SendOutcome.Handled ? _handled : answer.ToResult(Instance);

    /// <inheritdoc cref="LaneEngine.Begin"/>
    public void Begin(PendingCall call, in LaneMessage message, QueueFullMode whenFull, Instant now)
    {
        using (Lane.BeginTurn())
        {
            _engine.Begin(call, message, whenFull, Lane.TimeAt(now));
        }

        if (_engine.UnsentCalls >= (call.Mode == MessageMode.Request ? RequestsPerBatch : CallsPerBatch)) // without the lock, the count is a hint
        {
            Lane.Writer.TakeOver(LaneUrgency.Inline);
        }
    }

    /// <inheritdoc cref="LaneEngine.TryPost"/>
    public bool TryPost(in LaneMessage message, TimeSpan timeout)
    {
        bool isPosted;
        using (Lane.BeginTurn())
        {
            isPosted = _engine.TryPost(message, timeout, Lane.ReadTime());
        }

        if (isPosted && _engine.HasBacklog) // a hint too
        {
            Lane.Writer.TakeOver(LaneUrgency.Inline);
        }

        return isPosted;
    }

    /// <summary>Ends a call that its caller has cancelled.</summary>
    public void Cancel(PendingCall call, CancellationToken cancellationToken)
    {
        using var turn = Lane.BeginTurn();
        _engine.Cancel(call, Lane.ReadTime(), cancellationToken);
    }

    public override void AddHandled(ulong sequence)
    {
        lock (Lane.Gate)
        {
            _engine.AddHandled(sequence);
        }
    }

    public override void Add(MessageMode mode, ulong sequence, in Answer answer)
    {
        lock (Lane.Gate)
        {
            if (_engine.AddAnswer(mode, sequence, answer))
            {
                return;
            }
        }

        if (mode == MessageMode.Request && _table.ReplyWarnings.TryAcquire())
        {
            _table.Host.Logger.ReplyDropped(Instance);
        }
    }

    public override void Send(bool mayDefer)
    {
        if (_engine.Answers.MayEnd(mayDefer))
        {
            using var turn = Lane.BeginTurn();
            _engine.SendAnswers(mayDefer, Lane.ReadTime().Now);
        }
    }

    public override void SendSoon()
    {
        using var turn = Lane.BeginTurn();
        _engine.SendAnswersSoon(Lane.ReadTime().Now);
    }

    /// <inheritdoc cref="LaneEngine.ResendAnswers"/>
    public void ResendAnswers()
    {
        using (Lane.BeginTurn())
        {
            _engine.ResendAnswers(_table.Now);
        }

        Lane.Writer.TakeOver(LaneUrgency.Complete); // a stopping node cannot wait for the pool
    }

    /// <summary>Handles a packet that did not reach the network. <paramref name="stamp"/> is the number of its transmission.</summary>
    public void OnFailure(ulong stamp)
    {
        using var turn = Lane.BeginTurn();
        Lane.Writer.OnFailure(stamp);
    }

    /// <summary>Handles the end of a connection that the lane <see cref="LaneRoute.Uses"/>.</summary>
    public void OnDisconnected()
    {
        using var turn = Lane.BeginTurn();
        Lane.Route.ForgetConnections();
        _engine.OnDisconnected(_table.Now);
    }

    /// <inheritdoc cref="LaneEngine.OnRestarted"/>
    public void OnRestarted(in LaneHeader refusal)
    {
        using var turn = Lane.BeginTurn();
        _engine.OnRestarted(refusal);
    }

    /// <inheritdoc cref="LaneEngine.Abandon"/>
    public void Abandon()
    {
        using var turn = Lane.BeginTurn();
        _engine.Abandon();
    }

    /// <summary>Follows whether the other node is a silent silo. Each change of the routing calls it.</summary>
    public void FollowSilence()
    {
        using var turn = Lane.BeginTurn();
        var silence = _table.Context.DescribeSilence(Instance);
        var hasBegun = silence is not null && !IsSilent;
        IsSilent = silence is not null;
        if (hasBegun)
        {
            _engine.Calls.OnSilent(silence!);
        }
    }

    /// <inheritdoc cref="LaneCalls.Trim"/>
    public void Trim()
    {
        using var turn = Lane.BeginTurn();
        _engine.Calls.Trim();
    }

    /// <inheritdoc cref="LaneEngine.Close"/>
    public void Close(in Answer? reason = null) => Lane.Close(reason ?? Answer.MemberLeft);
}
