using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Publishes <see cref="HandlerStarted"/> and <see cref="HandlerEnded"/> around a handler and its middleware.</summary>
internal static class HandlerHooks
{
    public static bool WantsHandlers(this INodeHooks hooks) => hooks.Wants(typeof(HandlerStarted)) || hooks.Wants(typeof(HandlerEnded));

    public static ValueTask<MessagePayload> RunAsync(
        this INodeHooks hooks, TimeProvider time, MessageContext context, Func<ValueTask<MessagePayload>> run) =>
        hooks.WantsHandlers() ? RunWithEventsAsync(hooks, time, context, run) : run();

    private static async ValueTask<MessagePayload> RunWithEventsAsync(
        INodeHooks hooks, TimeProvider time, MessageContext context, Func<ValueTask<MessagePayload>> run)
    {
        Exception? error = null;
        var start = time.GetInstant();
        hooks.Publish(new HandlerStarted(context));
        try
        {
            return await run().ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            error = thrown;
            throw;
        }
        finally
        {
            hooks.Publish(new HandlerEnded(context, time.Since(start), error));
        }
    }
}
