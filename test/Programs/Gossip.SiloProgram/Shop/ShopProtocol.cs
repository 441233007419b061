namespace Gossip.SiloProgram.Shop;

/// <summary>What the shop and its tests agree on. The shop reads one <see cref="Verb"/> a line, and prints one answer for each.</summary>
internal static class ShopProtocol
{
    public const string Application = "shop";
    public const string Started = "@started";
    public const string Answer = "@answer ";
    public const string Tick = "@tick ";
    public const string Activated = "@activated ";
    public const string Moving = "@moving";
    public const string Done = "Done";
    public const string Healthy = "Healthy";
    public const string Tag = "web";

    /// <summary>The name of the connection string.</summary>
    public const string Database = "database";

    public const string StoreStorage = "carts";
    public const string DatabaseStorage = "saved-carts";

    /// <summary>The number of grains of each kind.</summary>
    public const int Grains = 20;

    public const int Counters = 600;
}

/// <summary>The outcome of steady calls, as JSON.</summary>
/// <param name="Increments">The number of writes that counters have confirmed.</param>
/// <param name="Setbacks">The answers in which a counter has lacked a confirmed write.</param>
/// <param name="Failures">The type and the message of each exception.</param>
internal sealed record CallReport(int Increments, string[] Setbacks, string[] Failures);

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
    GossipPlacement,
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
    StartCalls,

    /// <summary>Waits for the running calls, and answers with a <see cref="CallReport"/>.</summary>
    StopCalls,
    IncrementCounters,
    CallIdleLedgers,
    StartLedgerCalls,

    /// <summary>Waits for the running calls, and answers with the ledger's key for each call that has succeeded, as JSON.</summary>
    StopLedgerCalls,

    /// <summary>Activates new grains, and answers with the addresses of their silos.</summary>
    PlaceGrains,
    PlaceGrainsByKey,
    ListCordons,

    /// <summary>The address of a silo follows this verb and the next one, after a space.</summary>
    Cordon,
    Drain,
}
