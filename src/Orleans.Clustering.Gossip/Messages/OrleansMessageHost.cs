using Gossip;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the application's handlers while the silo or client can call grains, with the <see cref="RequestContext"/> of each sender.</summary>
internal sealed partial class OrleansMessageHost(OrleansCodec codec, ILogger<OrleansMessageHost> logger) : IMessageHost
{
    /// <summary>Its value is the dictionary of the context, written by Orleans' serializer, as Base64.</summary>
    private const string ContextHeader = "orleans.request-context";

    /// <summary>The bit of <see cref="_calls"/> that refuses further calls.</summary>
    private const int Closed = 1 << 30;

    private readonly TaskCompletionSource<GossipNode?> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _calls;
    private bool _hasWarned;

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
            // Earlier versions sent such messages, so they must not fail.
            if (!Interlocked.Exchange(ref _hasWarned, true))
            {
                LogContextLeftOut(e);
            }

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

            RequestContextExtensions.Import(context.Headers.TryGetValue(ContextHeader, out var sent)
                ? codec.Decode<Dictionary<string, object>>(Convert.FromBase64String(sent), contract: null)
                : null);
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

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning,
        Message = "Messages are sent without their RequestContext while it has a value that Orleans cannot serialize. Add [GenerateSerializer] to its type.")]
    private partial void LogContextLeftOut(Exception error);
}
