namespace Gossip.Messaging;

/// <summary>A limit in bytes with the name of its option in <see cref="MessagingOptions"/>, for error messages.</summary>
internal readonly record struct SizeLimit(int Bytes, string Option)
{
    public override string ToString() => $"{nameof(MessagingOptions)}.{Option} allows {Bytes}";
}
