using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Operations;

/// <summary>Asks members for their current activity, and answers their requests.</summary>
internal sealed class ActivityRequests(
    NodeContext node, MessagingService messages, GossipProfile profile, Func<NodeActivity> describeDisk, Func<bool> isHostStarting)
{
    /// <summary>The reserved message type number for an activity request.</summary>
    private const int ActivityMessageType = 33;

    private static readonly TimeSpan ActivityTimeout = TimeSpan.FromSeconds(2);

    public void Serve() =>
        messages.Handlers.Add(ActivityMessageType, MessageVerb.Request, (_, _) => ValueTask.FromResult(MessagePayload.FromBytes(Capture().Encode())));

    public async Task<NodeActivity?> GetActivityAsync(NodeId id, CancellationToken cancellationToken)
    {
        if (node.GetRunningRuntime(nameof(GetActivityAsync)).Identity.Instance.Id == id)
        {
            return Capture();
        }

        var (_, answer) = await messages.SendLibraryRequestAsync(id, ActivityMessageType, MessagePayload.Empty, ActivityTimeout, cancellationToken)
            .ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled ? NodeActivity.Read(answer.Reply.Encoded.Span) : null;
    }

    private NodeActivity Capture()
    {
        var runtime = node.Runtime;
        var counters = messages.Counters;
        return describeDisk() with
        {
            MessagesSent = counters.Sent.Value,
            MessagesReceived = counters.Received.Value,
            HandlerErrors = counters.HandlerErrors.Value,
            MessagesWaiting = messages.WaitingMessages,
            HandlersRunning = messages.RunningHandlers,
            HealthScore = runtime.Pump.HealthScore,
            Probed = runtime.Probes.Probed,
            RoundTrip = runtime.Probes.RoundTrip,
            Time = node.TimeProvider.GetUtcNow(),
            Profile = profile,
            SiloDigest = isHostStarting() ? 0 : messages.Silos.Digest(),
        };
    }
}
