using Gossip;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Stops the silo's host when the other members have replaced its membership table with a successor table. The old table will never answer again. If the silo
/// kept running, it would miss all membership changes, and keep serving grains that other silos have already reactivated.
/// </summary>
internal sealed partial class TableSupersession(IHostApplicationLifetime? host, ILogger logger)
{
    private const string GaveWay =
        "Seeds without data directories have created a second table, and this silo's table has given way to it. Start the silo again.";

    private Task? _gaveWay;
    private int _isSuperseded;

    public bool IsSuperseded => Volatile.Read(ref _isSuperseded) != 0;

    /// <summary>Stops the host when its node leaves its table for an unrelated one, which does not list this silo.</summary>
    public void Watch(Task gaveWay)
    {
        _gaveWay = gaveWay;
        gaveWay.ContinueWith(_ => StopHost(GaveWay), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default).Ignore();
    }

    /// <summary>Makes a call to the table, and stops the host if the call throws <see cref="TableSupersededException"/>.</summary>
    public async Task<T> StopHostIfSupersededAsync<T>(Func<Task<T>> call)
    {
        try
        {
            ThrowIfGaveWay();
            var result = await call().ConfigureAwait(false);
            ThrowIfGaveWay(); // Orleans must not take the other table's rows for its own
            return result;
        }
        catch (TableSupersededException e)
        {
            StopHost(e.Message);
            throw;
        }
    }

    private void ThrowIfGaveWay()
    {
        if (_gaveWay?.IsCompleted == true)
        {
            throw new TableSupersededException(GaveWay, remedy: "");
        }
    }

    private void StopHost(string reason)
    {
        if (Interlocked.Exchange(ref _isSuperseded, 1) == 0)
        {
            LogSuperseded(reason);
            Environment.ExitCode = 1; // so that a service manager starts the silo again

            // Not awaited, because Orleans may be waiting for a call to return, and stopping the host can take a long time.
            _ = Task.Run(() => host?.StopApplication(), CancellationToken.None);
        }
    }

    [LoggerMessage(EventId = 6, Level = LogLevel.Critical,
        Message = "This silo is shutting down, because the other members use a different membership table. {Reason}")]
    private partial void LogSuperseded(string reason);
}
