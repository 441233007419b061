using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>Sends the application's publications. The first ones wait until the other members' subscriptions are known, and keep their order.</summary>
internal sealed class PublicationPath(INodeContext host, MessagingService messaging, TopicPublisher publisher, InterestTracker tracker)
    : OneWayPath<PublishResult>(messaging, MessageOperation.Publish)
{
    private readonly Lock _gate = new();
    private volatile Queue<Lazy<Task<PublishResult>>>? _early = new(); // null as soon as publications need not wait

    protected override ValueTask<PublishResult> Start(in OutboundCall<SendOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        MessageLimits.Check(call.Payload, call.Options.Headers, call.Options.Timeout);
        cancellationToken.ThrowIfCancellationRequested();
        var publishing = _early is null ? publisher.PublishAsync(call, ref measurement, cancellationToken) : PublishEarlyAsync(call, cancellationToken);
        return host.Hooks.Wants(typeof(TopicPublished)) ? ReportAsync(call, publishing) : publishing;
    }

    protected override OutboundResult Wrap(PublishResult result) => new(result);

    protected override PublishResult Unwrap(in OutboundResult result) => result.Published ?? throw new InvalidOperationException(
        "An outbound middleware returned no PublishResult for a publication. Return the result of next, or an OutboundResult with a PublishResult.");

    protected override (SendOutcome Outcome, string? Error)? FindFailure(PublishResult result)
    {
        if (result.Succeeded)
        {
            return null;
        }

        var failure = result.Targets.First(static target => !target.Succeeded);
        return (failure.Outcome, failure.Error);
    }

    private async ValueTask<PublishResult> ReportAsync(OutboundCall<SendOptions> call, ValueTask<PublishResult> publishing)
    {
        var result = await publishing.ConfigureAwait(false);
        host.Hooks.Publish(new TopicPublished(call.Topic!, call.Type, call.Payload.Size, result));
        return result;
    }

    /// <summary>Waiting publications resume in any order, so the first one to resume starts them all.</summary>
    private async ValueTask<PublishResult> PublishEarlyAsync(OutboundCall<SendOptions> call, CancellationToken cancellationToken)
    {
        var started = host.TimeProvider.GetInstant();
        var publishing = new Lazy<Task<PublishResult>>(async () =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            var options = call.Options with { Timeout = call.Options.Timeout - host.TimeProvider.Since(started) };
            CallMeasurement none = default;
            return await publisher.PublishAsync(call with { Options = options }, ref none, cancellationToken).ConfigureAwait(false);
        });
        lock (_gate)
        {
            _early?.Enqueue(publishing);
        }

        await tracker.CatchUpAsync(call.Options.Timeout / 2, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            while (_early?.TryDequeue(out var next) == true)
            {
                _ = next.Value;
            }

            _early = null;
        }

        return await publishing.Value.ConfigureAwait(false);
    }
}
