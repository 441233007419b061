using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Silos;

/// <summary>
/// Gives packets and ticks to the <see cref="LivenessConnectionManager"/> and the <see cref="DeathNotifier"/>. A node without a silo only answers.
/// </summary>
internal sealed class LivenessService(NodeContext node, SiloDirectory directory, Action onDeathNotice) : INodeService, IAsyncDisposable
{
    /// <summary>A dead silo needs one tick to reach the others, and they need one to notify it. That leaves two of the promised three seconds.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly LivenessConnectionManager _holder = new(node);
    private readonly DeathNotifier _notices = new(node);
    private ITimer? _timer;

    public PacketKind? Packets => PacketKind.Liveness;

    public void OnViewChanged(ClusterView view)
    {
        if (!IsRunningSilo(view))
        {
            return;
        }

        _holder.Update(view);
        lock (_gate)
        {
            if (_timer is null && !node.Stopped.IsCancellationRequested)
            {
                _timer = Scheduler.For(node.TimeProvider).Time.CreateTimer(_ => OnTick(), state: null, Tick, Tick);
            }
        }
    }

    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (connection is null || !LivenessMessage.TryRead(packet[PacketHeader.Size..], out var message) || message.To != node.Self)
        {
            return;
        }

        switch (message)
        {
            case { IsQuestion: true }:
                var answer = new LivenessMessage(
                    header.Sender, SeenPort: connection.RemoteEndpoint.Port, ResetsAtExit: node.Transport.ResetsAtExit, SeesMark: connection.IsMarked);
                connection.TrySend(answer.ToPacket(node.Header()));
                break;
            case { SeenPort: not 0 }:
                _holder.OnAnswer(connection, header.Sender, message);
                break;
            case { IsDeathNotice: true }:
                onDeathNotice();
                break;
        }
    }

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent.Kind == LinkEventKind.Closed)
        {
            _holder.OnEnded(linkEvent.Connection);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _timer?.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    private static bool IsRunningSilo(ClusterView view) => view.Local.State == MemberState.Alive && SiloMetadata.AddressOf(view.Local) is not null;

    private void OnTick()
    {
        var view = node.View;
        if (IsRunningSilo(view))
        {
            _holder.Update(view);
            _notices.SendRound(directory.Routing);
        }
    }
}
