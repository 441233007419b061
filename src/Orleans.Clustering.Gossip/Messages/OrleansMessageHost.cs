using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the application's handlers while the silo or client can call grains, with the <see cref="RequestContext"/> of each sender.</summary>
internal sealed partial class OrleansMessageHost(OrleansCodec codec, IServiceProvider services, ILogger<OrleansMessageHost> logger) : IMessageHost
{
    /// <summary>Its value is the dictionary of the context, written by Orleans' serializer, as Base64.</summary>
    private const string ContextHeader = "orleans.request-context";

    /// <summary>The bit of <see cref="_calls"/> that refuses further calls.</summary>
    private const int Closed = 1 << 30;

    private readonly TaskCompletionSource<GossipNode?> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _calls;
    private bool _hasWarned;

    /// <summary>Ends before the call of a grain that sends, so that its caller gets the result, which names the silent silo.</summary>
    public TimeSpan? DefaultTimeout
    {
        get
        {
            var margin = TimeSpan.FromTicks(Math.Min(ResponseTimeout.Ticks / 10, TimeSpan.TicksPerSecond));
            var beforeGrainCall = ResponseTimeout - margin;
            var withoutOrleans = new RequestOptions().Timeout; // programs for version 0.4 count on this much
            return beforeGrainCall > withoutOrleans ? beforeGrainCall : withoutOrleans;
        }
    }

    private TimeSpan ResponseTimeout => services.GetService<IServiceProviderIsService>()?.IsService(typeof(SiloNode)) == false
        ? services.GetRequiredService<IOptions<ClientMessagingOptions>>().Value.ResponseTimeout
        : services.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout;

    /// <summary>Lets the messages that have waited, and all later ones, reach their handlers.</summary>
    public void Open(GossipNode node) => _opened.TrySetResult(node);

    /// <summary>Refuses messages from now on. The task completes when the running handlers have ended.</summary>
    public Task CloseAsync()
    {
        var running = Interlocked.Or(ref _calls, Closed) & ~Closed;
        _opened.TrySetResult(null);
        return running == 0 ? Task.CompletedTask : _drained.Task;
    }

    public KeyValuePair<string, string>? CaptureContext()
    {
        var entries = RequestContext.Entries;
        if (!entries.Any())
        {
            return null;
        }

        try
        {
            var values = new Dictionary<string, object>(entries, comparer: null);
            return new(ContextHeader, Convert.ToBase64String(MessagePayload.From(values, codec).Encoded.Span));
        }
        catch (PayloadException e)
        {
            WarnOnce(e);
            return null;
        }
    }

    public async ValueTask<MessagePayload?> RunAsync(MessageContext context, MessageNext handler, CancellationToken cancellationToken)
    {
        context.HostData = await _opened.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (Interlocked.Increment(ref _calls) >= Closed)
            {
                return null;
            }

            RequestContext.Clear(); // unlike the import of nothing, it allocates no execution context
            if (context.Headers.TryGetValue(ContextHeader, out var sent))
            {
                RequestContextExtensions.Import(ReadContext(sent));
            }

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

    private Dictionary<string, object>? ReadContext(string sent)
    {
        try
        {
            return codec.Decode<Dictionary<string, object>>(Convert.FromBase64String(sent), contract: null);
        }
        catch (Exception e) when (e is PayloadException or FormatException)
        {
            WarnOnce(e);
            return null;
        }
    }

    /// <summary>Earlier versions delivered messages whatever their context held, so they must not fail.</summary>
    private void WarnOnce(Exception error)
    {
        if (!Interlocked.Exchange(ref _hasWarned, true))
        {
            LogContextLeftOut(error);
        }
    }

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning,
        Message = "Messages lose their RequestContext while it has a value that Orleans cannot write or read. "
            + "Give its type [GenerateSerializer], and reference it in both programs.")]
    private partial void LogContextLeftOut(Exception error);
}
