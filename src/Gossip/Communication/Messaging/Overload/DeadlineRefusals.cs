using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Tells the sender and the log why a message has too little time left. Thread-safe.</summary>
/// <param name="host">The node.</param>
/// <param name="describeNode">Names this node in a refusal.</param>
internal sealed class DeadlineRefusals(INodeContext host, Func<string> describeNode)
{
    private readonly Throttle _warnings = new(host.TimeProvider, TimeSpan.FromMinutes(1));

    /// <summary>Gets the answer to a message that <see cref="InboundMessage.IsTooLate"/>.</summary>
    public Answer Refuse(in InboundMessage message, Instant now)
    {
        if (message.Arrival.IsExpired(now))
        {
            return Answer.Refused(Refusal.Expired);
        }

        if (_warnings.TryAcquire())
        {
            host.Logger.HandlerBehind(message.Context.DescribeSubject());
        }

        return Answer.Refused(Refusal.HandlerBehind(describeNode()));
    }
}
