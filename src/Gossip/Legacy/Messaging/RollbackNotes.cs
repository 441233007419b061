namespace Gossip.Messaging;

/// <summary>What the log says about a type where no stored form can serve all releases.</summary>
internal static class RollbackNotes
{
    private const string Remedy = $"To store both forms in full, in up to twice the space, set {nameof(GossipOptions.StoreWholeValues)}.";

    public const string WithoutRoom = "is stored only as MessagePack, because the store is more than half full. Its members are then read by name, and a "
        + $"read as an interface or a base class can fail. A silo of version 0.5 cannot return its sets and maps from a grain. {Remedy}";

    public const string Compact = $"is stored in a compact form. After a rollback, a silo of version 0.5 may misread it. {Remedy}";

    public const string CommonFirst = "is stored as version 0.5 needs it. A silo or client of 0.4 would misread its object or [JsonIgnore] members. "
        + $"If you still need that version, set {CompatibilityRules.Setting} on all nodes.";
}
