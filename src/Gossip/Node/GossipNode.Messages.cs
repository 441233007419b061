using System.ComponentModel;

namespace Gossip;

/// <content>Messages, topics and streams.</content>
public sealed partial class GossipNode
{
    /// <summary>Gets the API for sending and handling messages and requests. Handlers can be added before the node starts (see <see cref="Create"/>).</summary>
    public GossipMessaging Messages { get; }

    /// <summary>Gets the API for byte streams between nodes. Handlers can be added before the node starts (see <see cref="Create"/>).</summary>
    public GossipStreams Streams { get; }

    /// <summary>Gets the API for publishing and subscribing to topics. It can be used once the node has started.</summary>
    public GossipTopics Topics { get; }

    /// <summary>
    /// Opens channels for sending and receiving messages. To avoid missing messages, call it before the node starts (see <see cref="Create"/>). Most
    /// programs use <see cref="IGossipMessaging.Handle{T}"/>.
    /// </summary>
    /// <param name="types">
    /// The message type numbers that go to the inbox. They must have no other handler. Messages of other types can still be sent.
    /// </param>
    /// <returns>The channels.</returns>
    /// <exception cref="MessageTypeException">A number is out of range or already has a handler. Nothing was changed.</exception>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public GossipChannels OpenChannels(params IEnumerable<int> types)
    {
        ArgumentNullException.ThrowIfNull(types);
        return new GossipChannels(this, types);
    }
}
