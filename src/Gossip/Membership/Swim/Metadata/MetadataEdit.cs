namespace Gossip.Swim;

/// <summary>A change to one tag or metadata key. A null value removes the tag or key.</summary>
internal readonly record struct MetadataEdit(MetadataKind Kind, string Key, MetadataValue? Value);
