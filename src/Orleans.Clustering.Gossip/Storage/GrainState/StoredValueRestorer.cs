using System.Runtime.CompilerServices;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives the plain members of an object their stored values again when it is complete. A setter with code may have changed them meanwhile, as one does that
/// counts or dates each change. Thread-safe.
/// </summary>
internal sealed class StoredValueRestorer
{
    private readonly ConditionalWeakTable<object, List<(Action<object, object?> Set, object? Value)>> _read = [];

    public void Remember(object target, Action<object, object?> set, object? value) => _read.GetOrCreateValue(target).Add((set, value));

    public void Restore(object target)
    {
        if (_read.Remove(target, out var values))
        {
            values.ForEach(each => each.Set(target, each.Value));
        }
    }
}
