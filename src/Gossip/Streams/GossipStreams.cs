using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Streams;
using Gossip.Wire;

namespace Gossip;

/// <inheritdoc cref="IGossipStreams"/>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer, so there is nothing to release. Handlers may read its token after the node has stopped.")]
public sealed partial class GossipStreams : IGossipStreams, INodeService
{
    private readonly AsyncLocal<GossipStream?> _currentStream = new(); // the stream whose handler is running in the current async flow
    private readonly INodeContext _host;
    private readonly GossipMessaging _messages;
    private readonly StreamingOptions _options;
    private readonly StreamQuota _quota;
    private readonly StreamOpener _opener;
    private readonly StreamKeepAlive _keepAlive;
    private readonly PipeOptions _inputPipe = new(pauseWriterThreshold: 0, useSynchronizationContext: false); // bounded by the receive window
    private readonly PipeOptions _outputPipe;
    private readonly ConcurrentDictionary<int, Func<GossipStream, CancellationToken, Task>> _handlers = new();
    private readonly ConcurrentDictionary<long, StreamLink> _links = new();
    private readonly CancellationTokenSource _stopped = new();
    private volatile bool _stopping;

    internal GossipStreams(INodeContext host, StreamingOptions options, GossipMessaging messages)
    {
        _messages = messages;
        _options = options.Checked();
        _host = host;
        _quota = new StreamQuota(options.MaxStreams, options.MaxStreamsPerPeer);
        _opener = new StreamOpener(host, _stopped.Token);
        _keepAlive = new StreamKeepAlive(host.TimeProvider, SendKeepAlives);
        _outputPipe = new PipeOptions(
            pauseWriterThreshold: options.SendBuffer, resumeWriterThreshold: options.SendBuffer / 2, useSynchronizationContext: false);
        Counters.Register(host.Meter, _quota);
    }

    PacketKind? INodeService.Packets => PacketKind.Stream;

    /// <summary>Gets the number of streams that are open or being opened, or whose handler is running.</summary>
    public int Count => _quota.Count;

    internal StreamCounters Counters { get; } = new();

    /// <summary>The number of entries in all collections that track streams. Tests check that it returns to zero, to detect leaks.</summary>
    internal int TrackedEntryCount => _links.Values.Sum(static link => link.Count) + _opener.Count + _quota.Count + _quota.PeerCount;

    /// <inheritdoc cref="IGossipStreams.Handle"/>
    public IDisposable Handle(int type, Func<GossipStream, CancellationToken, Task> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return _handlers.TryAdd(MessageTypeNumber.Checked(type), handler)
            ? new Registration(this, new(type, handler))
            : throw new MessageTypeException($"Stream type {type} already has a handler. Dispose the first registration, or use another type number.");
    }

    /// <inheritdoc cref="IGossipStreams.OpenAsync"/>
    public Task<GossipStream> OpenAsync(NodeId to, int type, StreamOptions? options = null, CancellationToken cancellationToken = default)
    {
        MessageTypeNumber.Checked(type);
        options ??= StreamOptions.Default;
        return _messages.Outbound.IsEmpty ? OpenCoreAsync(to, type, options, cancellationToken) : OpenWithMiddlewareAsync(to, type, options, cancellationToken);
    }

    IDisposable IGossipStreams.Handle(int type, Func<IGossipStream, CancellationToken, Task> handler) => Handle(type, handler);

    async Task<IGossipStream> IGossipStreams.OpenAsync(NodeId to, int type, StreamOptions? options, CancellationToken cancellationToken) =>
        await OpenAsync(to, type, options, cancellationToken).ConfigureAwait(false);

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

        async ValueTask<OutboundResult> OpenAsync(OutboundMessage message, CancellationToken token) => new(await OpenCoreAsync(
            message.Target.SingleNodeId is { IsNone: false } node
                ? node
                : throw new InvalidOperationException(
                    "An outbound middleware changed the target of a stream to something other than a single node. Use Target.Node(id)."),
            MessageTypeNumber.Checked(message.Type),
            options with { Headers = message.Headers, Timeout = message.Timeout },
            token).ConfigureAwait(false));
    }

    private async Task<GossipStream> OpenCoreAsync(NodeId to, int type, StreamOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(MessagePayload.Empty, options.Headers, options.Timeout);
        if (!options.Compression.IsKnown())
        {
            throw new ArgumentOutOfRangeException(nameof(options), options.Compression, "The compression is unknown. Use a value of StreamCompression.");
        }

        if (_stopping)
        {
            throw new GossipStoppedException();
        }

        _host.ThrowIfNotMember();
        cancellationToken.ThrowIfCancellationRequested();
        var recipient = Target.Recipient.Of(_host.View, to).ResolveClient(_host.Clients);
        var target = recipient.Instance;
        if (to == _host.Self.Id || recipient.Refusal is not null)
        {
            throw new MemberUnreachableException(target, recipient.Refusal?.Error ?? "a node cannot open a stream to itself");
        }

        if (_quota.TryAdd(to) is { } limit)
        {
            throw new RequestRefusedException(target, $"on this node, {limit}");
        }

        var parameters = new StreamParameters(type, options.Headers ?? MessageLimits.EmptyHeaders, options.Compression, _inputPipe, _outputPipe);
        var slot = new StreamSlot(_quota, to, holders: 1);
        var stream = await _opener.OpenAsync(target, parameters, _options.Window, options, slot, cancellationToken).ConfigureAwait(false);
        Counters.Opened.Add();
        return stream;
    }

    /// <summary>
    /// Excludes the calling stream handler from <see cref="INodeService.DrainAsync"/>: a handler that stops the node would otherwise wait for itself.
    /// </summary>
    internal void ExcludeCaller()
    {
        _currentStream.Value?.Slot.ReleaseEarly();
    }

    /// <summary>
    /// Refuses new streams, and waits for the open streams to end. When <paramref name="deadline"/> is cancelled, aborts the remaining streams and
    /// cancels their handlers. Never throws.
    /// </summary>
    async Task INodeService.DrainAsync(CancellationToken deadline)
    {
        _stopping = true;
        try
        {
            await _quota.WhenIdle().WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _host.Logger.StreamDrainTimedOut(_quota.Count);
        }

        await _stopped.CancelAsync().ConfigureAwait(false);
        _opener.FailAll(static () => new GossipStoppedException());
        foreach (var link in _links.Values)
        {
            link.FailAll(StreamEnd.Stopping, notifyPeer: true);
        }

        _keepAlive.Stop();
    }

    /// <summary>Sends a keep-alive on each connection that has streams, so that the connection is not closed as idle.</summary>
    /// <returns>Whether this node still has streams.</returns>
    internal bool SendKeepAlives()
    {
        var view = _host.View;
        foreach (var link in _links.Values)
        {
            if (view.IsGone(link.Peer))
            {
                link.FailAll(StreamEnd.MemberGone, notifyPeer: true); // the member left without ending its streams
            }
            else if (link.Count > 0)
            {
                link.SendKeepAlive();
            }
        }

        return _quota.Count > 0;
    }

    private sealed class Registration(GossipStreams streams, KeyValuePair<int, Func<GossipStream, CancellationToken, Task>> entry) : IDisposable
    {
        // Removes the pair instead of the key, so that a second Dispose does not remove a later registration.
        public void Dispose() => streams._handlers.TryRemove(entry);
    }
}
