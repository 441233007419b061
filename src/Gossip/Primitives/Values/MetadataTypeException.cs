using Gossip.Primitives;

namespace Gossip;

/// <summary>Thrown when a metadata value is read as a type that it does not have, or that cannot hold it exactly.</summary>
public sealed class MetadataTypeException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public MetadataTypeException(MetadataValue value, Type requested)
        : base($"The metadata value {UntrustedText.Clean(value.ToString(), UntrustedText.MaxQuoted)} of kind {value.Kind} cannot be read as {requested.Name} "
            + "without loss. "
            + "Read it as its own kind, or convert it with TryConvert or ConvertOr.")
    {
        Kind = value.Kind;
        Requested = requested;
    }

    /// <summary>The kind of the value.</summary>
    public MetadataValueKind Kind { get; }

    /// <summary>The type that was asked for.</summary>
    public Type Requested { get; }
}
