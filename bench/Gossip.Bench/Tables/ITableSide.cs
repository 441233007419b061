using Gossip.Bench.Locks;
using Gossip.Bench.Reports;

namespace Gossip.Bench.Tables;

/// <summary>A system with a replicated table: three processes, each with a directory on the same disk, and clients in this process.</summary>
internal interface ITableSide : IAsyncDisposable
{
    Side Side { get; }

    ILockSide Locks { get; }

    /// <summary>Starts the three processes, and waits until they answer.</summary>
    Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Gets the seconds that this process and the three others have spent compiling.</summary>
    Task<double> CompiledAsync(CancellationToken cancellationToken);

    /// <summary>Removes all data.</summary>
    Task ClearAsync(CancellationToken cancellationToken);

    /// <summary>Gets a client that swaps one value.</summary>
    ISwapper Swapper(int number);

    /// <summary>Gets a client on its own node, with its own row under the version that all rows share.</summary>
    Task<IRowOwner> RowOwnerAsync(int number, CancellationToken cancellationToken);

    /// <summary>Adds rows.</summary>
    Task FillAsync(int rows, int bytes, CancellationToken cancellationToken);

    /// <summary>Kills the leader, and returns its number. <see cref="CommitAsync"/> waits for the next commit.</summary>
    Task<int> KillLeaderAsync(CancellationToken cancellationToken);

    /// <summary>Writes, and repeats the write until it succeeds.</summary>
    Task CommitAsync(int killed, CancellationToken cancellationToken);

    /// <summary>Starts a killed process again, and waits until it takes part.</summary>
    Task RestartAsync(int number, CancellationToken cancellationToken);
}

/// <summary>Swaps a value that other clients swap as well.</summary>
internal interface ISwapper
{
    /// <summary>Reads the expected version, if the system needs it.</summary>
    Task PrepareAsync();

    /// <summary>Swaps the value. Returns false when another write came first.</summary>
    Task<bool> TrySwapAsync();
}

/// <summary>Updates its own row, as a silo does.</summary>
internal interface IRowOwner : IAsyncDisposable
{
    /// <summary>Waits for its turn, if the system has turns. The turn ends on disposal.</summary>
    Task<IAsyncDisposable?> TakeTurnAsync(CancellationToken cancellationToken);

    /// <summary>Reads all rows, and writes its own. Returns false when another write came first.</summary>
    Task<bool> TryWriteAsync(string state, CancellationToken cancellationToken);
}
