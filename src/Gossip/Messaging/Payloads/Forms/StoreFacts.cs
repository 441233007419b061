namespace Gossip.Messaging;

/// <summary>How much of the application's share of the store is used.</summary>
internal enum StoreFill
{
    Low,

    /// <summary>The entries could no longer all double.</summary>
    Half,

    /// <summary>Three quarters. Second forms must not take the store to the 80 % at which the health check warns.</summary>
    High,
}

/// <summary>What the running nodes need, if some do not know all layouts of a stored value.</summary>
internal enum StoreReaders
{
    ReadAll,
    NeedWhole,
    NeedOrleansFirst,
}

/// <summary>What a writer knows of the store and its readers when it chooses the forms of a value.</summary>
internal readonly record struct StoreFacts(StoreFill Fill = StoreFill.Low, StoreReaders Readers = StoreReaders.ReadAll);
