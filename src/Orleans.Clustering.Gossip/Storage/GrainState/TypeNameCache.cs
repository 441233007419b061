using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Composes and resolves the <c>$type</c> of each class once. Newtonsoft.Json would do so for each object, which is half of what a state's text allocates.
/// A writer with this binder must leave the names as they are, with <see cref="TypeNameAssemblyFormatHandling.Full"/>.
/// </summary>
internal sealed partial class TypeNameCache(ISerializationBinder inner, TypeNameAssemblyFormatHandling format) : ISerializationBinder
{
    /// <summary>Stored names can be spelled in endless ways.</summary>
    private const int MaxTypes = 4096;

    private readonly ConcurrentDictionary<Type, string> _names = [];
    private readonly ConcurrentDictionary<(string?, string), Type> _types = [];

    [GeneratedRegex(@", (Version|Culture|PublicKeyToken)=[^,\]]*", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex AssemblyDetails { get; }

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
    {
        assemblyName = null;
        typeName = _names.GetOrAdd(serializedType, static (type, names) => names.Compose(type), this);
    }

    public Type BindToType(string? assemblyName, string typeName)
    {
        if (_types.TryGetValue((assemblyName, typeName), out var type))
        {
            return type;
        }

        type = inner.BindToType(assemblyName, typeName);
        if (type is not null && _types.Count < MaxTypes)
        {
            _types[(assemblyName, typeName)] = type;
        }

        return type!;
    }

    private string Compose(Type type)
    {
        inner.BindToName(type, out var assembly, out var name);
        var full = assembly is null ? name ?? "" : $"{name}, {assembly}";
        return format == TypeNameAssemblyFormatHandling.Simple ? AssemblyDetails.Replace(full, "") : full;
    }
}
