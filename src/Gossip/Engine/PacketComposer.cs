using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>The source of a packet, which also determines the path of an answer.</summary>
/// <param name="Endpoint">The source address of a datagram. For a connection, the peer's endpoint if it is known.</param>
/// <param name="ConnectionId">The connection, or zero for a datagram.</param>
internal readonly record struct PacketSource(NodeEndpoint Endpoint, long ConnectionId)
{
    public bool IsStream => ConnectionId != 0;
}

/// <summary>Starts packets with their header and adds them to the outbox.</summary>
internal sealed class PacketComposer(EngineContext context)
{
    /// <summary>The usual size of a frame with member statements and facts, in bytes. It is small, so that a probe after it does not wait long.</summary>
    private const int FrameSize = 64 * 1024;

    /// <summary>The largest frame that an engine with these options sends, in bytes.</summary>
    public static int MaxFrameSize(EngineOptions options) => FrameSize + options.FactLimits.MaxBytes;

    /// <summary>
    /// The largest frame that an engine with these options accepts, in bytes. If the engine keeps broadcasts, the limit allows for the largest
    /// broadcast.
    /// </summary>
    public static int MaxReceivedFrameSize(EngineOptions options) => options.BroadcastWindow > TimeSpan.Zero
        ? Math.Max(MaxFrameSize(options), BroadcastLimits.MaxFrame)
        : MaxFrameSize(options);

    public WireWriter BeginDatagram() => Begin(context.Options.MaxDatagramSize);

    /// <summary>Starts a frame for member statements and facts. Beyond its usual size, it has room for the largest single fact.</summary>
    public WireWriter BeginFrame() => BeginFrameIn(null);

    /// <summary>Starts a frame like <c>BeginFrame()</c>, but in a given protocol version, to answer an unknown sender in its own version.</summary>
    public WireWriter BeginFrameIn(byte? version) => Begin(MaxFrameSize(context.Options), version);

    /// <summary>Starts a frame of at most the given size in bytes, for a large broadcast or a join message.</summary>
    public WireWriter BeginFrame(int size) => Begin(size);

    /// <summary>Sends a packet on the member's preferred link, and fills it with rumours.</summary>
    public void ToMember(ref WireWriter writer, Member member)
    {
        if (member.IsPresent)
        {
            // Rumours to a dead member must not count as sent.
            context.Rumours.Piggyback(ref writer, member.Slot);
        }

        SendTo(ref writer, member);
    }

    /// <summary>Sends a packet on the member's preferred link, without rumours.</summary>
    public void SendTo(ref WireWriter writer, Member member)
    {
        writer.Overwrite(PacketHeader.VersionOffset, context.VersionFor(member));
        Send(ref writer, member.StreamOnly ? TransmitPath.Stream : TransmitPath.Datagram, member.Endpoint);
    }

    /// <summary>Sends an answer on the path of the request: as a datagram, or on its connection.</summary>
    public void Reply(ref WireWriter writer, in PacketSource source, Member? sender)
    {
        writer.Overwrite(PacketHeader.VersionOffset, sender is not null ? context.VersionFor(sender) : context.Options.Versions.Contains(context.LastVersion) ? context.LastVersion : context.Version);

        if (source.IsStream)
        {
            context.Outbox.Commit(TransmitPath.Connection, source.Endpoint, source.ConnectionId, writer.Position);
            return;
        }

        if (sender is not null)
        {
            context.Rumours.Piggyback(ref writer, sender.Slot);
        }

        Send(ref writer, TransmitPath.Datagram, source.Endpoint);
    }

    /// <summary>Sends a frame to a member in a protocol version that it reads.</summary>
    public void Stream(ref WireWriter writer, Member member)
    {
        writer.Overwrite(PacketHeader.VersionOffset, context.VersionFor(member));
        Stream(ref writer, member.Endpoint);
    }

    public void Stream(ref WireWriter writer, in NodeEndpoint to) => Send(ref writer, TransmitPath.Stream, to);

    public void Send(ref WireWriter writer, TransmitPath path, in NodeEndpoint to) =>
        context.Outbox.Commit(path, to, 0, writer.Position);

    private WireWriter Begin(int size, byte? version = null)
    {
        var buffer = context.Outbox.Rent(size);
        new PacketHeader(version ?? context.Version, PacketKind.Control, 0, context.Options.ClusterHash, context.Self.Instance).Write(buffer);
        var writer = new WireWriter(buffer);
        writer.Skip(PacketHeader.Size);
        return writer;
    }
}
