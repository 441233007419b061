using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>An empty request context that notices whether a <see cref="TagRule"/> reads it.</summary>
internal sealed class RequestContextProbe : IReadOnlyDictionary<string, object>
{
    private bool _wasRead;

    public int Count => Read().Count;

    public IEnumerable<string> Keys => Read().Keys;

    public IEnumerable<object> Values => Read().Values;

    public object this[string key] => Read()[key];

    /// <summary>Computes a tag from the grain's key alone. Returns false if the rule needs the context, or fails.</summary>
    public static bool TryComputeFromKey(TagRule rule, GrainId grain, out string? tag)
    {
        try
        {
            var probe = new RequestContextProbe();
            tag = rule(grain, probe);
            return !probe._wasRead;
        }
        catch (Exception)
        {
            tag = null;
            return false; // it may work with the real context
        }
    }

    public bool ContainsKey(string key) => Read().ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out object value) => Read().TryGetValue(key, out value);

    public IEnumerator<KeyValuePair<string, object>> GetEnumerator() => Read().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private ImmutableDictionary<string, object> Read()
    {
        _wasRead = true;
        return ImmutableDictionary<string, object>.Empty;
    }
}
