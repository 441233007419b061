using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Sends one of the library's internal requests to a node, and returns the outcome.</summary>
internal delegate Task<(NodeInstance Target, Answer Answer)> LibraryRequestSender(
    NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken);

/// <summary>
/// Sends a payload that does not fit in a frame as a series of parts. The caller then sends the message or reply itself, which carries the tail of
/// the payload. That final message is numbered, ordered, retried and answered like any other, so a large message is also handled only once.
/// </summary>
internal sealed class PartSender(LibraryRequestSender request, TimeProvider time)
{
    /// <summary>
    /// The maximum number of parts of one message in flight to a target. It is enough to keep a fast network busy, and leaves room for other
    /// messages.
    /// </summary>
    private const int MaxPartsInFlight = 4;

    /// <summary>The memory that the parts of one message take beside its payload. Each is held here and in its lane.</summary>
    public const int BytesInFlight = 2 * MaxPartsInFlight * PartFormat.PartSize;

    /// <summary>
    /// The time added to each retry delay. Delays are truncated to milliseconds, so the last delay could otherwise be zero and the loop would spin.
    /// </summary>
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    private ulong _lastId;

    public static bool IsLarge(in MessagePayload payload) => payload.Size > MessageLimits.MaxPayloadSize;

    /// <summary>Determines the parts of a payload. A payload that fits in a frame has none.</summary>
    public PartList CreatePartList(in MessagePayload payload) =>
        IsLarge(payload) ? new PartList(Interlocked.Increment(ref _lastId), (payload.Size - 1) / PartFormat.PartSize) : default;

    /// <summary>Gets the tail of the payload, which the message itself carries.</summary>
    public static MessagePayload GetTail(in MessagePayload payload, PartList list) =>
        payload.WithBytes(payload.CompressorId, payload.Encoded[(list.Count * PartFormat.PartSize)..]);

    /// <summary>
    /// Sends the parts of a payload to one generation of a node. Returns null if all parts arrived, otherwise the outcome of a part that failed.
    /// </summary>
    public async Task<Answer?> SendAsync(
        NodeInstance to, PartList list, ReadOnlyMemory<byte> payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var start = time.GetInstant();
        Answer? failure = null;
        var next = 0;
        await Task.WhenAll(Enumerable.Range(0, Math.Min(MaxPartsInFlight, list.Count)).Select(_ => RunWorkerAsync())).ConfigureAwait(false);
        return failure;

        async Task RunWorkerAsync()
        {
            while (failure is null && Interlocked.Increment(ref next) - 1 is var index && index < list.Count)
            {
                var part = PartFormat.Write(list.Id, index, payload.Span.Slice(index * PartFormat.PartSize, PartFormat.PartSize));
                if (await SendAsync(to, part, start, options, cancellationToken).ConfigureAwait(false) is { } answer)
                {
                    failure = answer;
                }
            }
        }
    }

    /// <summary>Sends a part until it arrives, fails permanently, or the timeout expires. Sending a part twice is safe.</summary>
    private async Task<Answer?> SendAsync(NodeInstance to, MessagePayload part, Instant start, RequestOptions options, CancellationToken cancellationToken)
    {
        var timeout = options.Timeout;
        Answer? last = null;
        for (var attempts = 1; ; attempts++)
        {
            var remaining = timeout - time.Since(start);
            if (remaining <= TimeSpan.Zero)
            {
                return last is { Outcome: SendOutcome.Unreachable } ? last
                    : new Answer(
                        SendOutcome.TimedOut,
                        last is { Outcome: SendOutcome.Refused }
                            ? $"{Refusal.TargetBufferFull}; timed out after {timeout}"
                            : $"not all parts of the message arrived within {timeout}");
            }

            var (target, answer) = await request(
                to.Id,
                PartFormat.Type,
                part,
                options with { Timeout = remaining, MayCompress = false },
                cancellationToken).ConfigureAwait(false);
            if (target != to)
            {
                return Answer.MemberLeft;
            }

            if (answer is { Outcome: SendOutcome.Handled })
            {
                return null;
            }

            if (answer.Reason == FailureReason.SilentSilo)
            {
                return answer with { Outcome = SendOutcome.Unreachable }; // the message itself follows its parts, so it was not sent
            }

            // Retry transient failures until the whole message times out. A broken connection may recover, and on a slow network a connection's queue can stay
            // full for a long time.
            var isBusy = answer is { Outcome: SendOutcome.Refused, Reason: FailureReason.LibraryBusy };
            if (!isBusy && answer is not { Outcome: SendOutcome.TimedOut or SendOutcome.Unreachable })
            {
                return answer;
            }

            last = answer;

            // Recompute the remaining time after the attempt, because the delay must not exceed it.
            var delay = RetrySchedule.AfterFailure(attempts);
            remaining = timeout - time.Since(start);
            if (remaining > TimeSpan.Zero)
            {
                await Task.Delay((delay < remaining ? delay : remaining) + TimerResolution, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
