using Gossip;
using Orleans.Serialization.Invocation;

namespace Orleans.Clustering.Gossip;

/// <summary>A received message, whose invocation runs the handler.</summary>
internal sealed class IncomingRequest(MessageGateContext gate, FilteredHandler handler, MessageContext context, CancellationToken cancellationToken)
    : MessageGateRequest(gate, context.Topic, cancellationToken)
{
    public FilteredHandler Handler => handler;

    public MessageContext Context => context;

    public override object? Message { get; set; }

    /// <summary>How the handler's last run has ended. Null until one has.</summary>
    public Response? Outcome { get; private set; }

    public override async ValueTask<Response> Invoke()
    {
        FilterRecursionGuard.LeaveForHandler();
        try
        {
            var reply = await handler.InvokeAsync(Message, context, GetCancellationToken()).ConfigureAwait(false);
            return Outcome = reply is null ? Response.Completed : Response.FromResult(reply);
        }
        catch (Exception e)
        {
            return Outcome = Response.FromException(e);
        }
    }
}
