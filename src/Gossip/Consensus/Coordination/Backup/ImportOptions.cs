namespace Gossip;

/// <summary>The options of <see cref="IGossipStore.ImportAsync"/>.</summary>
public sealed record ImportOptions
{
    /// <summary>Imports only the keys that start with this prefix. Default: empty, for all entries of the backup.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Whether the backup replaces entries that exist with another value. Default: false, which refuses the whole import in that case.</summary>
    public bool Overwrite { get; init; }
}
