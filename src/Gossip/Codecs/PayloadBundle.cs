using System.Buffers.Binary;

namespace Gossip.Codecs;

/// <summary>A value in the forms that its readers need. A <see cref="MessagePayload"/> shows only the common form, and carries the rest unseen.</summary>
/// <param name="Common">
/// The form for readers that lack Orleans, ask for another type, or take the raw bytes. It is Orleans' form if no other can hold the value.
/// </param>
/// <param name="Orleans">The form for a silo or an Orleans client that reads the value's type. Empty if there is no second form.</param>
/// <param name="Names">
/// The numbers of the names of the value's own type and then of its bases, as four bytes each, little-endian. Empty if there is only the declared type.
/// </param>
internal sealed record PayloadBundle(MessagePayload Common, ReadOnlyMemory<byte> Orleans, ReadOnlyMemory<byte> Names)
{
    /// <summary>The position of the first object in the common form, where a stored value keeps the rest. Null if it has no object.</summary>
    public int? FirstObject { get; init; }

    /// <summary>Whether the common form may lose a member that JSON ignores, or the type of a member that is declared as an object.</summary>
    public bool MayNeedOrleans { get; init; }

    /// <summary>Whether Orleans' form shows what a JSON converter of the application may hide, so that the store must not add that form.</summary>
    public bool BypassesConverter { get; init; }

    public ValueForm Layout { get; init; }

    /// <summary>The size of the received bytes that the bundle refers to, with fields that this version skips.</summary>
    public int ReceivedBytes { get; init; }

    /// <summary>Whether the value can be read as an interface or a base class of the application.</summary>
    public bool HasBases => !Names.IsEmpty;

    public int Size => Common.Size + Orleans.Length + Names.Length;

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
