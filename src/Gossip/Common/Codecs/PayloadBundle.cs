using System.Buffers.Binary;

namespace Gossip.Codecs;

/// <summary>A value with the names of its bases. A <see cref="MessagePayload"/> shows the value, and carries the rest unseen.</summary>
/// <remarks>Versions 0.5 to 0.12 also wrote a second form, which the folder <c>TwoForms</c> reads.</remarks>
/// <param name="Common">The value. Of two forms, the MessagePack.</param>
/// <param name="Orleans">The form for a silo or an Orleans client that reads the value's type. Empty if there is no second form.</param>
/// <param name="Names">
/// The numbers of the names of the value's own type and then of its bases, as four bytes each, little-endian. Empty if there is only the declared type.
/// </param>
internal sealed record PayloadBundle(MessagePayload Common, ReadOnlyMemory<byte> Orleans, ReadOnlyMemory<byte> Names)
{
    /// <summary>The name of the value's own type in UTF-8, or empty. It is only shown, by a receiver that lacks the type.</summary>
    public ReadOnlyMemory<byte> OwnName { get; init; }

    /// <summary>Whether the common form may lose a member that JSON ignores, or the type of a member that is declared as an object.</summary>
    public bool MayNeedOrleans { get; init; }

    /// <summary>The bytes of the entry that the bundle was read from.</summary>
    public MessagePayload? Stored { get; init; }

    /// <summary>The size of the received bytes that the bundle refers to, with fields that this version skips.</summary>
    public int ReceivedBytes { get; init; }

    public int Size => Common.Size + Orleans.Length + Names.Length + OwnName.Length;

    public IEnumerable<int> EachName()
    {
        for (var rest = Names; BinaryPrimitives.TryReadInt32LittleEndian(rest.Span, out var name); rest = rest[sizeof(int)..])
        {
            yield return name;
        }
    }

    /// <summary>Whether the value has the type with this name, or is derived from it.</summary>
    public bool IsOf(int name) =>
        (BinaryPrimitives.TryReadInt32LittleEndian(Orleans.Span, out var written) && written == name) || EachName().Contains(name);
}
