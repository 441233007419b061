using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Gossip.Codecs;

/// <summary>
/// The bytes of a payload, together with the headers of a reply or with a bundle. Those are attached to the memory, because a field for them would make every
/// <see cref="MessagePayload"/> a third larger.
/// </summary>
internal sealed class PayloadAttachments(ReadOnlyMemory<byte> bytes, IReadOnlyDictionary<string, string>? headers, PayloadBundle? bundle) : MemoryManager<byte>
{
    public IReadOnlyDictionary<string, string>? Headers => headers;

    public PayloadBundle? Bundle => bundle;

    [SuppressMessage("Reliability", "CA2000", Justification = "The manager owns nothing to release.")]
    public static ReadOnlyMemory<byte> Attach(ReadOnlyMemory<byte> bytes, IReadOnlyDictionary<string, string>? headers, PayloadBundle? bundle) =>
        new PayloadAttachments(bytes, headers, bundle).Memory;

    public static PayloadAttachments Of(ReadOnlyMemory<byte> attached) =>
        MemoryMarshal.TryGetMemoryManager(attached, out PayloadAttachments? manager) ? manager : throw new System.Diagnostics.UnreachableException();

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
