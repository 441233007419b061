namespace Gossip;

/// <summary>Opens streams to members, and registers handlers for the streams that other nodes open. Thread-safe.</summary>
/// <example>
/// <code>
/// using var echo = node.Streams.Handle(130, async (stream, token) => await stream.Input.CopyToAsync(stream.Output, token));
/// await using var stream = await other.Streams.OpenAsync(node.Id, 130);
/// </code>
/// </example>
public interface IGossipStreams
{
    /// <summary>Registers the handler for incoming streams of one type.</summary>
    /// <param name="type">
    /// The type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>. Stream types are independent of
    /// message types, so both can use the same number.
    /// </param>
    /// <param name="handler">
    /// Called once for each stream, possibly concurrently. When the handler returns, the output is completed, and unread input is dropped. If the
    /// handler throws, the stream is aborted, and the other side receives the error. The handler's token is cancelled when the stream is aborted or
    /// the node has stopped.
    /// </param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <exception cref="MessageTypeException">The number is out of range, or already has a handler.</exception>
    IDisposable Handle(int type, Func<IGossipStream, CancellationToken, Task> handler);

    /// <summary>Opens a stream to a member, or to a client that is connected to this node.</summary>
    /// <param name="to">The member or client. A node cannot open a stream to itself.</param>
    /// <param name="type">The type number that the other node has a handler for.</param>
    /// <param name="options">The headers, compression and timeout. Default: no headers, no compression, and a timeout of 5 seconds.</param>
    /// <param name="cancellationToken">Cancels the attempt to open the stream. It has no effect on an open stream.</param>
    /// <returns>The stream, after the other side has accepted it. The caller must dispose it.</returns>
    /// <exception cref="NoHandlerException">The other node has no handler for this type.</exception>
    /// <exception cref="RequestRefusedException">One of the nodes has too many streams, or the other node is stopping or has restarted.</exception>
    /// <exception cref="RequestTimeoutException">The other node did not answer within the timeout.</exception>
    /// <exception cref="MemberUnreachableException">The member is unknown, has left or died, or could not be reached.</exception>
    /// <exception cref="MessageTypeException">The number is out of range.</exception>
    /// <exception cref="MessageTooLargeException">The headers exceed their limits on count or size.</exception>
    /// <exception cref="GossipStoppedException">This node is stopping.</exception>
    Task<IGossipStream> OpenAsync(NodeId to, int type, StreamOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>Shorter forms of the methods of <see cref="IGossipStreams"/>. They call the interface, so they also work on a mock.</summary>
public static class GossipStreamsExtensions
{
    /// <inheritdoc cref="IGossipStreams.OpenAsync"/>
    public static Task<IGossipStream> OpenAsync(this IGossipStreams streams, NodeId to, int type, CancellationToken cancellationToken) =>
        streams.OpenAsync(to, type, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipStreams.OpenAsync"/>
    public static Task<GossipStream> OpenAsync(this GossipStreams streams, NodeId to, int type, CancellationToken cancellationToken) =>
        streams.OpenAsync(to, type, options: null, cancellationToken);
}
