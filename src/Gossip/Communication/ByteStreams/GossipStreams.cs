using Gossip.ByteStreams;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip;

/// <inheritdoc cref="IGossipStreams"/>
public sealed class GossipStreams : IGossipStreams
{
    private readonly MessagingService _messages;

    internal GossipStreams(INodeContext host, StreamingOptions options, MessagingService messages)
    {
        _messages = messages;
        Handlers = new StreamHandlers(host, messages);
        Service = new StreamService(host, options, Handlers);
    }

    /// <summary>Gets the number of streams that are open or being opened, or whose handler is running.</summary>
    public int Count => Service.Count;

    internal StreamHandlers Handlers { get; }

    internal StreamService Service { get; }

    /// <inheritdoc cref="IGossipStreams.Handle"/>
    public IDisposable Handle(int type, Func<GossipStream, CancellationToken, Task> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Handlers.Add(MessageTypeNumber.Checked(type), new StreamHandler(handler));
    }

    /// <inheritdoc cref="IGossipStreams.OpenAsync"/>
    public Task<GossipStream> OpenAsync(NodeId to, int type, StreamOptions? options = null, CancellationToken cancellationToken = default)
    {
        MessageTypeNumber.Checked(type);
        options ??= StreamOptions.Default;
        return _messages.Hosted.FindFilteringHost(type) is { } host
            ? OpenFilteredAsync(host, to, type, options, cancellationToken)
            : OpenUnfilteredAsync(to, type, options, cancellationToken);
    }

    IDisposable IGossipStreams.Handle(int type, Func<IGossipStream, CancellationToken, Task> handler) => Handle(type, handler);

    async Task<IGossipStream> IGossipStreams.OpenAsync(NodeId to, int type, StreamOptions? options, CancellationToken cancellationToken) =>
        await OpenAsync(to, type, options, cancellationToken).ConfigureAwait(false);

    private async Task<GossipStream> OpenFilteredAsync(IMessageHost host, NodeId to, int type, StreamOptions options, CancellationToken cancellationToken)
    {
        List<GossipStream> opened = [];
        try
        {
            var result = await host.SendFilteredAsync(new(options, OpenAsync) { Cancellation = cancellationToken }).ConfigureAwait(false);
            var stream = FilteredHandler.Cast<GossipStream>(result, "result");
            opened.Remove(stream);
            return stream;
        }
        finally
        {
            foreach (var dropped in opened)
            {
                await dropped.DisposeAsync().ConfigureAwait(false); // a filter has tried again, or has failed afterwards
            }
        }

        async ValueTask<object?> OpenAsync(FilteredSend send)
        {
            var passed = FilteredHandler.Cast<StreamOptions>(send.Message, "message");
            opened.Add(await OpenUnfilteredAsync(to, type, passed, cancellationToken).ConfigureAwait(false));
            return opened[^1];
        }
    }

    private Task<GossipStream> OpenUnfilteredAsync(NodeId to, int type, StreamOptions options, CancellationToken cancellationToken) =>
        _messages.Outbound.IsEmpty
            ? OpenWithContextAsync(to, type, options, cancellationToken)
            : OpenWithMiddlewareAsync(to, type, options, cancellationToken);

    private async Task<GossipStream> OpenWithContextAsync(NodeId to, int type, StreamOptions options, CancellationToken cancellationToken)
    {
        if (_messages.Hosted.CaptureContext(type) is { } context)
        {
            options = options with { Headers = ContextHeader.AddTo(options.Headers, context) };
        }

        return await Service.OpenAsync(to, type, options, cancellationToken).ConfigureAwait(false);
    }

    private async Task<GossipStream> OpenWithMiddlewareAsync(NodeId to, int type, StreamOptions options, CancellationToken cancellationToken)
    {
        var message = new OutboundMessage
        {
            Target = Target.Node(to),
            Type = type,
            Verb = MessageVerb.Stream,
            Payload = MessagePayload.Empty,
            Headers = options.Headers,
            Delivery = Delivery.Reliable,
            Timeout = options.Timeout,
        };
        var result = await _messages.Outbound.RunAsync(message, OpenAsync, cancellationToken).ConfigureAwait(false);
        return result.Stream
            ?? throw new InvalidOperationException("An outbound middleware returned no stream for a request to open one. Return the result of next.");

        async ValueTask<OutboundResult> OpenAsync(OutboundMessage message, CancellationToken token)
        {
            if (message.Target.SingleNodeId is not { IsNone: false } node)
            {
                throw new InvalidOperationException(
                    "An outbound middleware changed the target of a stream to something other than a single node. Use Target.Node(id).");
            }

            var changed = options with { Headers = message.Headers, Timeout = message.Timeout };
            return new(await OpenWithContextAsync(node, MessageTypeNumber.Checked(message.Type), changed, token).ConfigureAwait(false));
        }
    }
}
