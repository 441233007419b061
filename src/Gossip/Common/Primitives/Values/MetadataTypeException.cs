using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip;

/// <summary>Thrown when a metadata value is read as a type that it does not have, or that cannot hold it exactly.</summary>
public sealed class MetadataTypeException : GossipException
{
    private readonly Type? _requested; // a trimmed program cannot find a type by its name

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
    public MetadataValueKind Kind { get => (MetadataValueKind)Get(0); private init => Set((int)value); }

    /// <summary>The type that was asked for.</summary>
    /// <remarks>A grain's caller that lacks the type gets <see cref="object"/>.</remarks>
    public Type Requested
    {
        get => _requested ?? FindType(Get("")) ?? typeof(object);
        private init
        {
            _requested = value;
            Set(value.AssemblyQualifiedName);
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2057", Justification = "Only an exception from another process needs the name, and its type may be missing.")]
    private static Type? FindType(string name) => Type.GetType(name, throwOnError: false);
}
