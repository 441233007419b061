using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Gossip.Codecs;

/// <summary>
/// The bytes of a reply together with its headers. The headers are attached to the memory, because a field for them would make every
/// <see cref="MessagePayload"/> a third larger, and few payloads have headers.
/// </summary>
internal sealed class BytesWithHeaders(ReadOnlyMemory<byte> bytes, IReadOnlyDictionary<string, string> headers) : MemoryManager<byte>
{
    private IReadOnlyDictionary<string, string> Headers => headers;

    [SuppressMessage("Reliability", "CA2000", Justification = "The manager owns nothing to release.")]
    public static ReadOnlyMemory<byte> Attach(ReadOnlyMemory<byte> bytes, IReadOnlyDictionary<string, string> headers) =>
        new BytesWithHeaders(bytes, headers).Memory;

    public static IReadOnlyDictionary<string, string> HeadersOf(ReadOnlyMemory<byte> attached) =>
        MemoryMarshal.TryGetMemoryManager(attached, out BytesWithHeaders? manager) ? manager.Headers : throw new System.Diagnostics.UnreachableException();

    public override Span<byte> GetSpan() => MemoryMarshal.AsMemory(bytes).Span;

    public override MemoryHandle Pin(int elementIndex = 0) => bytes[elementIndex..].Pin();

    public override void Unpin()
    {
        // The handle of Pin belongs to the inner memory, and unpins that.
    }

    protected override bool TryGetArray(out ArraySegment<byte> segment) => MemoryMarshal.TryGetArray(bytes, out segment);

    protected override void Dispose(bool disposing)
    {
    }
}
