using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>The names of the locks whose holders have changed most recently, so that only their watches read. It is not stored. Immutable.</summary>
/// <param name="StartVersion">The version after which all changes are known.</param>
internal sealed record HolderChanges(long StartVersion)
{
    public const int MaxCount = 1024;

    public static HolderChanges Unknown { get; } = new(long.MaxValue);

    private ImmutableQueue<(long Version, string Name)> Changes { get; init; } = [];

    private int Count { get; init; }

    /// <summary>Begins to record changes, if none are known yet.</summary>
    public HolderChanges BeginAt(long version) => version < StartVersion && Count == 0 ? new(version) : this;

    public HolderChanges Add(long version, string name)
    {
        if (Count < MaxCount)
        {
            return this with { Changes = Changes.Enqueue((version, name)), Count = Count + 1 };
        }

        var rest = Changes.Dequeue(out var oldest);
        return this with { Changes = rest.Enqueue((version, name)), StartVersion = oldest.Version };
    }

    /// <summary>Returns null if some changes after the version are not known.</summary>
    public IEnumerable<string>? Since(long version) =>
        version < StartVersion ? null : Changes.Where(change => change.Version > version).Select(static change => change.Name).Distinct(StringComparer.Ordinal);
}
