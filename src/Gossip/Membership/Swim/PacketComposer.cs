using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>The source of a packet, which also determines where a reply is sent.</summary>
/// <param name="Endpoint">The source address of a datagram. For a connection, the peer's endpoint if it is known.</param>
/// <param name="ConnectionId">The connection, or zero for a datagram.</param>
internal readonly record struct PacketSource(NodeEndpoint Endpoint, long ConnectionId)
{
    public bool IsStream => ConnectionId != 0;
}

/// <summary>
/// Writes packet headers, and adds finished packets to the outbox. A packet is sent either as a datagram or as a frame on a connection (a stream).
/// </summary>
internal sealed class PacketComposer(EngineContext context)
{
    /// <summary>
    /// The base size of a frame with member states and metadata entries, in bytes. It is kept small so that a probe queued behind the frame is not
    /// delayed for long.
    /// </summary>
    private const int FrameSize = 64 * 1024;

    /// <summary>The largest frame that an engine with these options sends, in bytes. Only a frame with a single large broadcast can exceed it.</summary>
    public static int MaxFrameSize(EngineOptions options) => FrameSize + options.MetadataLimits.MaxBytes;

    /// <summary>
    /// The largest frame that an engine with these options accepts, in bytes. If broadcast repair is on, the limit is high enough for the largest
    /// broadcast.
    /// </summary>
    public static int MaxReceivedFrameSize(EngineOptions options) => options.BroadcastWindow > TimeSpan.Zero
        ? Math.Max(MaxFrameSize(options), BroadcastLimits.MaxFrame)
        : MaxFrameSize(options);

    public WireWriter BeginDatagram() => Begin(context.Options.MaxDatagramSize);

    /// <summary>
    /// Starts a frame for member states and metadata entries. In addition to the base size, it has room for the largest single metadata entry.
    /// </summary>
    public WireWriter BeginFrame() => Begin(MaxFrameSize(context.Options));

    /// <summary>Starts a frame of at most the given size in bytes, for a large broadcast or a join message.</summary>
    public WireWriter BeginFrame(int size) => Begin(size);

    /// <summary>Fills the rest of a packet with rumours, and sends it to a member. Uses a datagram unless the member accepts only streams.</summary>
    public void SendWithRumours(ref WireWriter writer, Member member)
    {
        if (member.IsPresent)
        {
            // A dead member gets no rumours, because they would count as sent although they probably never arrive.
            context.Rumours.Piggyback(ref writer, member.Slot);
        }

        SendTo(ref writer, member);
    }

    /// <summary>Sends a packet to a member without adding rumours. Uses a datagram unless the member accepts only streams.</summary>
    public void SendTo(ref WireWriter writer, Member member) => SendTo(ref writer, member, member.StreamOnly ? TransmitPath.Stream : TransmitPath.Datagram);

    public void SendTo(ref WireWriter writer, Member member, TransmitPath path) => Send(ref writer, path, member.Endpoint);

    /// <summary>Sends a reply the same way that the request arrived: as a datagram, or on the request's connection.</summary>
    public void Reply(ref WireWriter writer, in PacketSource source, Member? sender)
    {
        if (source.IsStream)
        {
            context.Guard.WriteMark(ref writer);
            context.Outbox.Commit(TransmitPath.Connection, source.Endpoint, source.ConnectionId, writer.Position);
            return;
        }

        if (sender is not null)
        {
            context.Rumours.Piggyback(ref writer, sender.Slot);
        }

        Send(ref writer, TransmitPath.Datagram, source.Endpoint);
    }

    public void SendFrame(ref WireWriter writer, Member member) => SendTo(ref writer, member, TransmitPath.Stream);

    public void SendFrame(ref WireWriter writer, in NodeEndpoint to) => Send(ref writer, TransmitPath.Stream, to);

    /// <summary>Sends a frame without a <see cref="TableIdTag"/>, so that a node with another table accepts it too.</summary>
    public void SendUnmarkedFrame(ref WireWriter writer, in NodeEndpoint to) => context.Outbox.Commit(TransmitPath.Stream, to, 0, writer.Position);

    public void Send(ref WireWriter writer, TransmitPath path, in NodeEndpoint to)
    {
        context.Guard.WriteMark(ref writer);
        context.Outbox.Commit(path, to, 0, writer.Position);
    }

    /// <summary>
    /// Lets the probe that was just sent to a member overtake large frames, unless it travels as a datagram. Not every ping may do so: a joining node takes
    /// an acknowledgement as proof that its earlier frames have arrived.
    /// </summary>
    public void AllowBypass(Member member)
    {
        var transmits = context.Outbox.Transmits;
        var isFrame = transmits[^1].Path == TransmitPath.Stream || context.Self.StreamOnly || !member.Endpoint.HasSocket;
        if (isFrame && !context.Options.IsClient)
        {
            transmits[^1] = transmits[^1] with { MayBypass = true };
        }
    }

    private WireWriter Begin(int size)
    {
        var buffer = context.Outbox.Rent(size);
        new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Control, 0, context.Options.ClusterHash, context.Self.Instance).Write(buffer);
        var writer = new WireWriter(buffer);
        writer.Skip(PacketHeader.Size);
        return writer;
    }
}
