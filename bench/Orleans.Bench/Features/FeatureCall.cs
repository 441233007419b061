namespace Orleans.Bench.Features;

internal enum Feature
{
    ReminderRange,
    ReminderWrite,
    StateWrite,
    StateRead,
    ValueWrite,
    ValueRead,
    EncodeRecords,
    DecodeRecords,
    EncodeUnions,
    DecodeUnions,
    ByteStream,
}

/// <summary>What does the work of a call.</summary>
internal enum Via
{
    Gossip,
    Redis,

    /// <summary>A Redis with <c>appendfsync always</c>.</summary>
    FlushingRedis,
    Postgres,

    /// <summary>A PostgreSQL with a synchronous standby.</summary>
    PostgresWithStandby,
    Echo,
    Json,
    SslStream,
}

/// <summary>A call that a silo repeats for one round.</summary>
/// <param name="Feature">What it does.</param>
/// <param name="Via">What does it.</param>
/// <param name="Size">The number of records or unions, or for a byte stream that of its writes of 64 KB.</param>
/// <param name="AtATime">The number of calls under way.</param>
internal sealed record FeatureCall(Feature Feature, Via Via, int Size, int AtATime);

/// <summary>The peers of a silo.</summary>
/// <param name="Databases">The address of each Redis, and the connection string of each PostgreSQL.</param>
/// <param name="TlsPort">The port at which the second silo accepts TLS.</param>
internal sealed record FeaturePeers(Dictionary<Via, string> Databases, int TlsPort)
{
    public static bool IsPostgres(Via via) => via is Via.Postgres or Via.PostgresWithStandby;

    public string AddressOf(Via via) => Databases[via];
}

[GenerateSerializer]
internal sealed record Item(string Product, int Count, decimal Price, DateTime Added)
{
    public static Item Of(int number) =>
        new($"green-tea-{number}g", number, 7.95m + number, new DateTime(2027, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddSeconds(number));
}

[GenerateSerializer]
internal sealed record Basket(string Owner, List<Item> Items)
{
    public static Basket Of(int items) => new("customer-0815", [.. Enumerable.Range(0, items).Select(Item.Of)]);
}

internal union Choice(int, Item);

internal sealed record Choices(List<Choice> All)
{
    public static Choices Of(int count) =>
        new([.. Enumerable.Range(0, count).Select(static number => number % 2 == 0 ? new Choice(number) : new Choice(Item.Of(number)))]);
}
