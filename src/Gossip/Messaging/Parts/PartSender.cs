namespace Gossip.Messaging;

/// <summary>Sends a request of the library to a node, and returns the outcome.</summary>
internal delegate Task<(NodeInstance Target, Answer Answer)> EngineRequest(
    NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken);

/// <summary>
/// Sends the parts of payloads that do not fit a frame, before the message or reply with the end of the payload. That message is numbered, ordered,
/// retried and answered like any other, so a large message is handled only once, too.
/// </summary>
internal sealed class PartSender(EngineRequest request, TimeProvider time)
{
    /// <summary>
    /// The largest number of a message's parts that are sent to a target at the same time. It keeps a fast network busy, and leaves room for other messages.
    /// </summary>
    private const int AtOnce = 4;

    /// <summary>The time after which a part is sent again, in case that the part or its acknowledgement was lost with a connection.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The smallest delay. Delays are truncated to milliseconds, so without this limit the last one could be zero and the loop would spin.
    /// </summary>
    private static readonly TimeSpan Grain = TimeSpan.FromMilliseconds(1);

    private ulong _lastId;

    public static bool IsLarge(in MessagePayload payload) => payload.Size > MessageLimits.MaxPayloadSize;

    /// <summary>Determines the parts of a payload. A payload that fits a frame has none.</summary>
    public PartList Cut(in MessagePayload payload) =>
        IsLarge(payload) ? new PartList(Interlocked.Increment(ref _lastId), (payload.Size - 1) / PartFormat.PartSize) : default;

    /// <summary>Gets the end of the payload, which the message itself carries.</summary>
    public static MessagePayload EndOf(in MessagePayload payload, PartList list) =>
        new(payload.Kind, payload.Encoded[(list.Count * PartFormat.PartSize)..], payload.Compression);

    /// <summary>
    /// Sends the parts of a payload to one process start of a node. Returns null when all arrived, else the outcome of the first one that did not.
    /// </summary>
    public async Task<Answer?> SendAsync(NodeInstance to, PartList list, ReadOnlyMemory<byte> payload, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        Answer? obstacle = null;
        var next = 0;
        await Task.WhenAll(Enumerable.Range(0, Math.Min(AtOnce, list.Count)).Select(_ => SendSomeAsync())).ConfigureAwait(false);
        return obstacle;

        async Task SendSomeAsync()
        {
            while (obstacle is null && Interlocked.Increment(ref next) - 1 is var index && index < list.Count)
            {
                var part = PartFormat.Write(list.Id, index, payload.Span.Slice(index * PartFormat.PartSize, PartFormat.PartSize));
                if (await SendAsync(to, part, start, timeout, cancellationToken).ConfigureAwait(false) is { } answer)
                {
                    obstacle = answer;
                }
            }
        }
    }

    /// <summary>Sends a part until it arrives or is refused for good. Sending a part twice is safe.</summary>
    private async Task<Answer?> SendAsync(NodeInstance to, MessagePayload part, long start, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Answer? last = null;
        for (var attempts = 1; ; attempts++)
        {
            var rest = timeout - time.GetElapsedTime(start);
            if (rest <= TimeSpan.Zero)
            {
                return last is { Outcome: SendOutcome.Unreachable } ? last
                    : new Answer(SendOutcome.TimedOut, last is { Outcome: SendOutcome.Refused } ? $"{Refusal.BytesFullThere}, for {timeout}" : $"not all of its parts arrived within {timeout}");
            }

            var (target, answer) = await request(to.Id, PartFormat.Type, part, new RequestOptions { Timeout = rest < RetryTimeout ? rest : RetryTimeout, MayCompress = false }, cancellationToken).ConfigureAwait(false);
            if (target != to)
            {
                return new Answer(SendOutcome.Left, "the member left, died or restarted");
            }

            if (answer is { Outcome: SendOutcome.Handled })
            {
                return null;
            }

            // The connection may come back, and its queue may be full for long on a slow network. The timeout of the whole message applies.
            if (answer is not ({ Outcome: SendOutcome.Refused, Error: Refusal.Overloaded } or { Outcome: SendOutcome.TimedOut or SendOutcome.Unreachable }))
            {
                return answer;
            }

            last = answer;

            // The attempt took time, too. The delay must not exceed the rest of the timeout.
            var wait = RetrySchedule.AfterFailure(attempts);
            rest = timeout - time.GetElapsedTime(start);
            if (rest > TimeSpan.Zero)
            {
                await Task.Delay((wait < rest ? wait : rest) + Grain, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
