namespace Gossip.Procedures.App;

/// <summary>What the shop and its tests agree on. The shop reads one <see cref="Verb"/> a line, and prints one answer for each.</summary>
internal static class ShopProtocol
{
    public const string Started = "@started";
    public const string Answer = "@answer ";
    public const string Tick = "@tick ";
    public const string Healthy = "Healthy";

    /// <summary>The name of the connection string.</summary>
    public const string Database = "database";

    public const string StoreStorage = "carts";
    public const string DatabaseStorage = "saved-carts";

    /// <summary>The number of grains of each kind.</summary>
    public const int Grains = 20;
}

internal enum ShopRole
{
    Silo,
    Client,
    Voter,
}

/// <summary>A line of the program's setup.</summary>
internal enum Call
{
    RedisClustering,
    AzureClustering,
    GossipClustering,
    RedisReminders,
    AzureReminders,
    GossipReminders,
    RedisStorage,
    GossipStorage,
    AddGossip,
    TagAndHandler,
    StoreOptions,
}

internal enum Verb
{
    /// <summary>Answers with the status of the readiness checks, and the descriptions of those that are not healthy.</summary>
    Ready,
    ListSilos,
    NameMembershipTable,
    NameReminderTable,
    Send,
    CallTaggedGrains,
    Increment,
    RegisterReminders,
    CountReminders,
    RemoveFirstReminder,
    CopyRemindersIn,
    CopyRemindersOut,
    FillCarts,
    SaveCarts,
    CountSavedCarts,
}
