using System.Globalization;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>The <c>$id</c> of each object of one state. Unlike the table of Newtonsoft.Json, it can serve the next state.</summary>
internal sealed class ObjectIds : IReferenceResolver
{
    /// <summary>A larger table is dropped, because it would keep its memory.</summary>
    private const int MaxKept = 4096;

    private readonly Dictionary<object, string> _written = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, object> _read = new(StringComparer.Ordinal);

    public bool TryClear()
    {
        var isSmall = _written.Count + _read.Count <= MaxKept;
        _written.Clear();
        _read.Clear();
        return isSmall;
    }

    public bool IsReferenced(object context, object value) => _written.ContainsKey(value);

    public string GetReference(object context, object value)
    {
        if (!_written.TryGetValue(value, out var id))
        {
            id = (_written.Count + 1).ToString(CultureInfo.InvariantCulture);
            _written.Add(value, id);
        }

        return id;
    }

    public void AddReference(object context, string reference, object value)
    {
        _read.TryAdd(reference, value);
        if (_read[reference] != value)
        {
            throw new JsonSerializationException($"Two objects have the id '{reference}'.");
        }
    }

    public object ResolveReference(object context, string reference) => _read.GetValueOrDefault(reference)!;
}
