namespace Gossip.Silos;

/// <summary>The metadata by which a silo describes itself. Released nodes depend on these keys and texts.</summary>
internal static class SiloMetadata
{
    /// <summary>Has the address by which Orleans knows the silo: <c>ip:port@generation</c>.</summary>
    public const string AddressKey = "orleans.silo";

    /// <summary>Exists while the handlers are closed, with the text <see cref="Starting"/> or <see cref="Stopping"/>.</summary>
    public const string PausedKey = "gossip.paused";

    public const string Starting = "starting";
    public const string Stopping = "stopping";

    /// <summary>Exists until the silo's start has succeeded. That includes its startup tasks, which run while its handlers are open.</summary>
    public const string StartingKey = "orleans.starting";

    /// <summary>Exists while the silo is cordoned. It has one of the next three texts, which only operators need.</summary>
    public const string CordonKey = "orleans.cordon";

    public const string Cordoned = "cordoned";
    public const string Draining = "draining";
    public const string Drained = "drained";

    /// <summary>Exists if the silo guards Orleans' ports. It has one of the next two texts.</summary>
    public const string ConnectionsKey = "orleans.connections";

    /// <summary>A silo with incoming grain call filters has this key, so that senders name their grain.</summary>
    public const string FiltersKey = "orleans.filters";

    public const string Authenticated = "authenticated";
    public const string Encrypted = "encrypted";

    /// <summary>Gets the address of a member's silo, or null if it has none.</summary>
    public static string? AddressOf(ClusterMember member) => TextOf(member, AddressKey);

    /// <summary>Whether the library has set a key, and not the application.</summary>
    public static bool IsOwnKey(string key) => key is AddressKey or PausedKey or StartingKey or CordonKey or ConnectionsKey;

    public static bool IsPaused(ClusterMember member) => member.Metadata.ContainsKey(PausedKey);

    public static bool IsStarting(ClusterMember member) => TextOf(member, PausedKey) == Starting;

    public static bool MayFailToStart(ClusterMember member) => member.Metadata.ContainsKey(StartingKey) || IsStarting(member);

    public static bool IsStopping(ClusterMember member) => member.State == MemberState.Leaving || TextOf(member, PausedKey) == Stopping;

    public static bool IsCordoned(ClusterMember member) => member.Metadata.ContainsKey(CordonKey);

    public static string? CordonOf(ClusterMember member) => TextOf(member, CordonKey);

    /// <summary>Gets how a silo guards Orleans' ports, or null if they are open.</summary>
    public static string? ConnectionsOf(ClusterMember member) => TextOf(member, ConnectionsKey);

    private static string? TextOf(ClusterMember member, string key) => member.Metadata.TryGet(key, out string? text) ? text : null;
}
