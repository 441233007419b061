namespace Gossip;

/// <summary>Describes how a member changed.</summary>
public enum ClusterChangeKind
{
    /// <summary>The member was unknown before.</summary>
    Added,

    /// <summary>The member's state changed.</summary>
    StateChanged,

    /// <summary>The member has a new generation, for example because its process restarted.</summary>
    Restarted,

    /// <summary>The member's tags or metadata changed.</summary>
    Updated,

    /// <summary>The member was removed from the view.</summary>
    Removed,
}

/// <summary>A change of one member between two views. For a slow reader, several changes are combined into one.</summary>
/// <param name="Kind">The kind of change. If several kinds apply, a restart takes precedence over a state change, and a state change over an update.</param>
/// <param name="Previous">The member before the change, or null when it was unknown.</param>
/// <param name="Current">The member after the change, or null when it was removed.</param>
/// <param name="View">The view after the change.</param>
public sealed record ClusterChange(ClusterChangeKind Kind, ClusterMember? Previous, ClusterMember? Current, ClusterView View)
{
    /// <summary>Gets the member that changed.</summary>
    public ClusterMember Member => Current ?? Previous!;
}

/// <summary>A change of one metadata key of one member.</summary>
/// <param name="Member">The member after the change. If the member was removed from the view, this is its last snapshot.</param>
/// <param name="Key">The key.</param>
/// <param name="Previous">The value before the change, or null if the key was not set.</param>
/// <param name="Current">The value after the change, or null if the key was deleted or the member was removed.</param>
public sealed record MetadataChange(ClusterMember Member, string Key, MetadataValue? Previous, MetadataValue? Current);
