using System.Diagnostics;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the application's handlers while the silo or client can call grains, with the <see cref="RequestContext"/> of each sender.</summary>
internal sealed class OrleansMessageHost(RequestContextHeader contextHeader, CallFilters filters, OutgoingFilters outgoing, IServiceProvider services)
    : IMessageHost
{
    /// <summary>The bit of <see cref="_calls"/> that refuses further calls.</summary>
    private const int Closed = 1 << 30;

    /// <summary>Has the name of Orleans' source for grain calls. A span without listeners is not exported, and its children would lack their parent.</summary>
    private static readonly ActivitySource ApplicationSource = new("Microsoft.Orleans.Application");

    /// <summary>The message that is passing the middleware, whose changes to the context must reach the handler.</summary>
    private static readonly AsyncLocal<MessageContext?> InMiddleware = new();

    private readonly TaskCompletionSource<GossipNode?> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _calls;

    public ActivitySource? TraceSource => ApplicationSource;

    /// <summary>
    /// Slightly shorter than Orleans' response timeout. A grain that sends then gets a result that names the silent silo, before its own caller times out.
    /// </summary>
    public TimeSpan? DefaultTimeout
    {
        get
        {
            var margin = TimeSpan.FromTicks(Math.Min(ResponseTimeout.Ticks / 10, TimeSpan.TicksPerSecond));
            var beforeGrainCall = ResponseTimeout - margin;
            var withoutOrleans = new RequestOptions().Timeout; // existing programs rely on at least this timeout
            return beforeGrainCall > withoutOrleans ? beforeGrainCall : withoutOrleans;
        }
    }

    private TimeSpan ResponseTimeout => services.GetService<IServiceProviderIsService>()?.IsService(typeof(SiloNode)) == false
        ? services.GetRequiredService<IOptions<ClientMessagingOptions>>().Value.ResponseTimeout
        : services.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout;

    /// <summary>Lets the messages that have waited, and all later ones, reach their handlers.</summary>
    public void Open(GossipNode node)
    {
        HopCountContext.Register();
        _opened.TrySetResult(node);
    }

    /// <summary>Refuses messages from now on. The task completes when the running handlers have ended.</summary>
    public Task CloseAsync()
    {
        var running = Interlocked.Or(ref _calls, Closed) & ~Closed;
        _opened.TrySetResult(null);
        return running == 0 ? Task.CompletedTask : _drained.Task;
    }

    public bool HasFilters => filters.Exist;

    public ValueTask<object?> RunFilteredAsync(FilteredHandler handler, object? message, MessageContext context, CancellationToken cancellationToken) =>
        context.Verb == MessageVerb.Stream
            ? FilterStreamAsync(handler, context, cancellationToken)
            : filters.RunAsync(handler, message, context, cancellationToken);

    public bool HasOutgoingFilters => outgoing.Exist;

    public bool NamesSender => outgoing.NamesSender;

    public void EnterSender() => outgoing.EnterSender();

    public ValueTask<object?> SendFilteredAsync(FilteredSend send) => outgoing.RunAsync(send);

    public KeyValuePair<string, string>? CaptureContext() => contextHeader.Capture();

    public void EnterMiddleware(MessageContext context)
    {
        contextHeader.Restore(context);
        InMiddleware.Value = context;
    }

    public async ValueTask<MessagePayload?> RunAsync(MessageContext context, MessageNext handler, CancellationToken cancellationToken)
    {
        context.HostData = await _opened.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var running = Interlocked.Increment(ref _calls);
            if (running >= Closed)
            {
                return null;
            }

            if (InMiddleware.Value != context)
            {
                contextHeader.Restore(context);
            }

            HopCountContext.Enter(running);
            return await handler(context, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (Interlocked.Decrement(ref _calls) == Closed)
            {
                _drained.TrySetResult();
            }
        }
    }

    /// <summary>Filters may call grains, so a stream waits for the silo as a message does in <see cref="RunAsync"/>.</summary>
    private async ValueTask<object?> FilterStreamAsync(FilteredHandler handler, MessageContext context, CancellationToken cancellationToken)
    {
        context.HostData = await _opened.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        return await filters.RunAsync(handler, context, context, cancellationToken).ConfigureAwait(false);
    }
}
