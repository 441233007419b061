namespace Gossip.Messaging;

/// <summary>
/// Sends reliable messages and requests in the format of version 0.1. That format is used for nodes of that version, and for clients that have not yet sent
/// in the current format (<see cref="LanePeer"/>).
/// </summary>
internal sealed class LegacySender(PendingDeliveries pending, EnvelopeTransmitter transmitter)
{
    public ValueTask<SendResult> SendAsync(
        NodeInstance to, ReadOnlyMemory<byte> body, SendOptions options, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var send = new PendingSend(to, body, timeout, options.FailsFast);
        pending.Begin(send, options.WhenFull);
        return send.WaitAsync(pending, cancellationToken);
    }

    public async ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        Target.Recipient to, ReadOnlyMemory<byte> body, TimeSpan timeout, bool isLibraryRequest, CancellationToken cancellationToken)
    {
        var request = new PendingRequest(to.Instance, body, timeout) { IsLibraryRequest = isLibraryRequest };
        pending.Begin(request, QueueFullMode.Fail);
        try
        {
            return (to.Instance, await request.Completion.WaitAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            pending.Abandon(request, cancellationToken);
            transmitter.SendCancel(to.Endpoint, request.Address);
            throw;
        }
    }
}
