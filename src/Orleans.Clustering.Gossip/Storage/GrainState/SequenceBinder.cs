using Gossip.Codecs;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Names a sequence of the compiler or of LINQ as a list, because no reader can create its own class.</summary>
internal sealed class SequenceBinder(ISerializationBinder? silo) : ISerializationBinder
{
    private readonly ISerializationBinder _inner = silo ?? new DefaultSerializationBinder();

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
    {
        var layout = ValueLayout.Of(serializedType);
        _inner.BindToName(layout.IsQuery ? typeof(List<>).MakeGenericType(layout.Element) : serializedType, out assemblyName, out typeName);
    }

    public Type BindToType(string? assemblyName, string typeName) => _inner.BindToType(assemblyName, typeName);
}
