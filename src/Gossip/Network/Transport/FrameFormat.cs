using System.Buffers.Binary;

namespace Gossip.Transport;

/// <summary>The format of a frame: the length of the packet as an unsigned 32-bit little-endian number, then the packet.</summary>
internal static class FrameFormat
{
    public const int LengthSize = sizeof(uint);

    /// <summary>Above this size, buffers avoid copying a frame, even at the price of a further read or of unused memory.</summary>
    public const int LargeSize = 48 * 1024;

    /// <summary>The largest frame that nodes of all versions accept, in bytes.</summary>
    public const int MaxSize = 4 << 20;

    /// <summary>The bytes by which a frame can exceed <see cref="MaxSize"/>, so that the caller's context fits beside the largest payload.</summary>
    public const int ContextRoom = 128 << 10;

    /// <summary>The largest payload of a frame. The rest is room for headers and encryption.</summary>
    public const int MaxPayloadSize = MaxSize - (8 << 10);

    public static void Write(Span<byte> destination, in OutgoingFrame frame)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, (uint)frame.Size);
        frame.WriteTo(destination[LengthSize..]);
    }

    public static uint ReadLength(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadUInt32LittleEndian(frame);

    /// <summary>Removes the first packet from a sequence of frames that this node wrote, and returns it.</summary>
    public static ReadOnlySpan<byte> TakeFirst(ref ReadOnlySpan<byte> frames)
    {
        var end = LengthSize + (int)ReadLength(frames);
        var packet = frames[LengthSize..end];
        frames = frames[end..];
        return packet;
    }
}
