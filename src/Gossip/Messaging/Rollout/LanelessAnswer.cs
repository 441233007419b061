using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The return path of one message or request. Its answer is a packet of its own, on the connection on which the message arrived.</summary>
/// <param name="host">The node.</param>
/// <param name="to">The sender of the message.</param>
/// <param name="connection">The connection on which the message arrived.</param>
/// <param name="inbox">Remembers the outcome for duplicates of the message. Null if the outcome is not to be remembered.</param>
internal sealed class LanelessAnswer(INodeContext host, NodeInstance to, ITransportConnection connection, LanelessInbox? inbox) : AnswerPath
{
    private byte[]? _packet;
    private int _size;

    public override void AddHandled(ulong sequence) => Add(MessageMode.Reliable, sequence, new Answer(SendOutcome.Handled));

    public override void Add(MessageMode mode, ulong sequence, in Answer answer)
    {
        if (answer.Outcome == SendOutcome.TimedOut)
        {
            return; // the sender detects a timeout itself
        }

        inbox?.Remember(sequence, answer);
        var packet = new byte[AnswerFields.SizeBound(answer)];
        var kind = mode == MessageMode.Request ? MessageKind.Reply : MessageKind.Receipt;
        _size = DataPacket.WriteAnswer(packet, host.Header(), kind, new DeliveryAddress(to, sequence), answer);
        Volatile.Write(ref _packet, packet);
    }

    /// <summary>Sends the answer, if there is one. If the connection does not take it, sends it to the endpoint of the member.</summary>
    public override void Send(bool mayDefer)
    {
        try
        {
            var packet = Interlocked.Exchange(ref _packet, null);
            if (packet is null || connection.TrySend(packet.AsSpan(0, _size)))
            {
                return;
            }

            if (host.View.Find(to.Id) is { } member && member.Instance == to)
            {
                _ = host.Transport.TrySendFrame(member.Endpoint, packet.AsSpan(0, _size));
            }
        }
        catch (Exception error)
        {
            host.Logger.AnswerFailed(error); // not rethrown: this thread has other messages to handle
        }
    }
}
