namespace Gossip.SignalR;

/// <summary>Another member, with the session in each direction. Guarded by the lock of <see cref="Backplane"/>.</summary>
internal sealed class BackplanePeer(NodeInstance instance)
{
    private long _session;
    private long _nextNumber;

    public NodeInstance Instance => instance;

    /// <summary>This node's session to the member. It has ended if the member has no hubs.</summary>
    public Outbox Outbox { get; set; } = null!;

    /// <summary>Completes when this node knows the member's connections, or that it has none.</summary>
    public TaskCompletionSource ConnectionsKnown { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The delivery of the member's last batch. The next one, and a repetition, wait for it.</summary>
    public Task Delivering { get; set; } = Task.CompletedTask;

    /// <summary>The connections with which the member's session begins, while they arrive. Null after <see cref="FrameKind.Synced"/>.</summary>
    public List<Frame>? PartialSnapshot { get; set; }

    /// <summary>Whether the member has sent a batch since <see cref="Outbox"/> began.</summary>
    public bool HasSentBatch { get; set; }

    /// <summary>Whether the member has sent anything, which shows that it has hubs.</summary>
    public bool HasHubs => _session != Batch.NoSession;

    /// <summary>Checks the place of a batch in its session. A repetition is acknowledged, but is not new.</summary>
    public (BatchAck Receipt, bool IsNew) Admit(Batch batch)
    {
        HasSentBatch = true;
        if (batch.Session > _session && batch.Number == 0)
        {
            _session = batch.Session;
            _nextNumber = 0;
        }

        if (batch.Session != _session || batch.Number > _nextNumber)
        {
            return (BatchAck.BeginAnew, IsNew: false);
        }

        var isNew = batch.Number == _nextNumber;
        if (isNew)
        {
            _nextNumber++;
        }

        return (BatchAck.Applied, isNew);
    }
}
