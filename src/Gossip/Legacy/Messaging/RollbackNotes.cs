namespace Gossip.Messaging;

/// <summary>What the log says about a type where no stored form can serve all releases.</summary>
internal static class RollbackNotes
{
    public const string WithoutRoom = "is stored in a smaller form while the store is three quarters full. Its members may then be read by name, and a read "
        + "as an interface or a base class can fail. A silo of version 0.5 may misread it. Remove other entries, and write the value again.";

    public const string CommonFirst = "is stored as version 0.5 needs it. A silo or client of 0.4 would misread its object or [JsonIgnore] members. "
        + $"If you still need that version, set {CompatibilityRules.Setting} on all nodes.";
}
