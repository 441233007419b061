using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Sends best-effort messages: once, without retries. A message is encoded in pooled memory, so that it creates no garbage.</summary>
[SuppressMessage("Usage", "MA0100", Justification = "A send has copied the borrowed buffer when it returns its task.")]
internal sealed class BestEffortSender(
    INodeContext host,
    LaneTable lanes,
    BestEffortSequencer numbers,
    EnvelopeTransmitter transmitter,
    PayloadCompression compression,
    MessagingCounters counters,
    QueueSpaceWaiter spaceWaiter)
{
    /// <summary>Sends to one node. Completes at once, unless the message must travel on a connection whose send queue is full.</summary>
    public ValueTask<SendResult> SendAsync(
        in Target.Recipient recipient, int type, in MessagePayload content, SendOptions options, CancellationToken cancellationToken)
    {
        if (options.Headers is null && recipient.Member is { IsPresent: true } member
            && FindOutbox(member, Envelope.BodySizeBound(content, headers: null)) is { } outbox)
        {
            // The most frequent case is encoded directly into a datagram.
            var isSent = outbox.TrySend(member, new LaneMessage(MessageMode.BestEffort, type, content, MessageLimits.DefaultTimeout));
            return new(isSent ? outbox.SentResult : outbox.NotSentResult);
        }

        using var buffer = new RentedBuffer(Envelope.BodySizeBound(content, options.Headers, options.Origin));
        var writer = new WireWriter(buffer.Bytes);
        var created = host.TimeProvider.GetUtcNow();
        Envelope.WriteBody(ref writer, MessageMode.BestEffort, type, content, created, options.Headers, options.Timeout, origin: options.Origin);
        return SendAsync(recipient, type, buffer.Bytes.AsMemory(0, writer.Position), options, cancellationToken);
    }

    /// <summary>
    /// Sends by gossip. Returns null when the message cannot be gossiped. Returns <see cref="SendOutcome.TimedOut"/> when the broadcast queue stayed full.
    /// </summary>
    public async ValueTask<Answer?> TryBroadcastAsync(
        int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        using var wait = spaceWaiter.Begin(default, QueueFullMode.Wait, options.Timeout, cancellationToken);
        try
        {
            var content = options.MayCompress ? compression.CompressForAll(payload) : payload;
            var envelope = Envelope.EncodeBroadcast(numbers.NextBroadcast(), type, content, host.TimeProvider.GetUtcNow(), options.Headers);
            if (!await host.TryBroadcastAsync(envelope, wait.Token).ConfigureAwait(false))
            {
                return null;
            }

            counters.Sent.Add();
            return new Answer(SendOutcome.Sent);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new Answer(
                SendOutcome.TimedOut,
                wait.HasTimedOut ? $"the broadcast queue (512 messages that are still spreading) was full for {options.Timeout}" : Refusal.Stopping);
        }
    }

    /// <summary>
    /// Sends one encoded message. The caller may reuse the memory of <paramref name="body"/> when this method returns, even if the task has not completed.
    /// </summary>
    private ValueTask<SendResult> SendAsync(
        Target.Recipient recipient, int type, ReadOnlyMemory<byte> body, SendOptions options, CancellationToken cancellationToken)
    {
        return TrySend(recipient, body, out var address, out var sent) switch
        {
            null => new ValueTask<SendResult>(sent!),
            { Outcome: SendOutcome.TimedOut } => WaitAsync(SendFrameAsync(recipient, type, address, body, options, cancellationToken)),
            { } answer => new ValueTask<SendResult>(answer.ToResult(recipient.Instance)),
        };

        static async ValueTask<SendResult> WaitAsync(Task<TargetResult> sending) => new([await sending.ConfigureAwait(false)]);
    }

    /// <summary>
    /// Passes the message to the transport. Returns null on success, and otherwise the failure. <see cref="SendOutcome.TimedOut"/> means that the peer's
    /// queue is full, and that the caller may wait for space.
    /// </summary>
    private Answer? TrySend(in Target.Recipient recipient, ReadOnlyMemory<byte> body, out DeliveryAddress address, out SendResult? sent)
    {
        address = default;
        sent = null;
        if (!recipient.IsPresent && recipient.Refusal is { } refusal)
        {
            return refusal;
        }

        if (recipient.Member is { } member && FindOutbox(member, body.Length) is { } outbox)
        {
            sent = outbox.SentResult;
            return outbox.TrySend(member, new LaneMessage(body)) ? null : DatagramOutbox.Failure;
        }

        var isDatagram = transmitter.FitsDatagram(recipient.Member, body.Length);
        if (!numbers.TryTakeNext(recipient.Instance, isDatagram, out var sequence, out sent))
        {
            return new Answer(SendOutcome.Left, "the member has restarted");
        }

        address = new DeliveryAddress(recipient.Instance, sequence);
        if (isDatagram)
        {
            if (!transmitter.TrySendDatagram(recipient.Endpoint, address, body.Span))
            {
                return DatagramOutbox.Failure;
            }
        }
        else if (!transmitter.TrySendFrame(recipient.Endpoint, address, body.Span))
        {
            return recipient.IsClient
                ? new Answer(SendOutcome.Unreachable, "the client is not connected, or its send queue (8 MiB) is full")
                : new Answer(SendOutcome.TimedOut);
        }

        counters.Sent.Add();
        return null;
    }

    /// <summary>
    /// Gets the outbox in which messages share datagrams. Returns null when the message must travel on a connection, or when the target uses no lanes.
    /// </summary>
    private DatagramOutbox? FindOutbox(ClusterMember member, int bodySize) =>
        transmitter.FitsDatagram(member, bodySize) ? lanes.Find(new Target.Recipient(member))?.Datagrams : null;

    /// <summary>
    /// Waits for room in the peer's queue. The body is copied before the first wait, so the caller may reuse its memory after this method returns.
    /// </summary>
    private async Task<TargetResult> SendFrameAsync(
        Target.Recipient recipient, int type, DeliveryAddress address, ReadOnlyMemory<byte> body, SendOptions options, CancellationToken cancellationToken)
    {
        if (options.WhenFull == QueueFullMode.Fail)
        {
            return new TargetResult(recipient.Instance, SendOutcome.Refused, Refusal.QueueFull);
        }

        using var hold = new MemoryLease(lanes.Find(recipient), new(type, options.Topic), body.Length, options.WhenFull);
        if (hold.Refusal is { } refusal)
        {
            return new TargetResult(recipient.Instance, refusal.Outcome, refusal.Error);
        }

        using var wait = spaceWaiter.Begin(recipient.Instance.Id, options.WhenFull, options.Timeout, cancellationToken);
        try
        {
            await transmitter.SendFrameAsync(recipient.Endpoint, address, body.Span, wait.Token).ConfigureAwait(false);
            counters.Sent.Add();
            return new TargetResult(recipient.Instance, SendOutcome.Sent, null);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return wait.IsDropped
                ? new TargetResult(recipient.Instance, SendOutcome.Refused, Refusal.Dropped)
                : new TargetResult(
                    recipient.Instance,
                    SendOutcome.TimedOut,
                    wait.HasTimedOut ? $"{Refusal.QueueFull}, and stayed full for {options.Timeout}" : Refusal.Stopping);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return new TargetResult(recipient.Instance, SendOutcome.Unreachable, UntrustedText.Clean(e.Message)); // the text can quote an HTTP response
        }
    }
}
