namespace Gossip.Tests.Tables;

/// <summary>A cluster with one table, which the guarantees are tried on. Each test has one of its own.</summary>
internal interface ITableCluster : IAsyncDisposable
{
    /// <summary>How many handles on different nodes there are.</summary>
    int Handles { get; }

    /// <summary>A client on one node; any number is taken modulo <see cref="Handles"/>.</summary>
    Task<ITableClient> HandleAsync(int index);

    /// <summary>
    /// Whether a call may fail with this error, as in clusters whose nodes are killed. Such a call is repeated, and an unknown outcome is found by
    /// reading. Always false where no nodes fail.
    /// </summary>
    bool Tolerates(TableUnavailableException error) => false;
}
