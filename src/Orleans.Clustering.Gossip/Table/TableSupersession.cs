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
    private int _isSuperseded;

    public bool IsSuperseded => Volatile.Read(ref _isSuperseded) != 0;

    /// <summary>Awaits a call to the table, and stops the host if the call throws <see cref="TableSupersededException"/>.</summary>
    public async Task<T> StopHostIfSupersededAsync<T>(Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (TableSupersededException e)
        {
            if (Interlocked.Exchange(ref _isSuperseded, 1) == 0)
            {
                LogSuperseded(e.Message);

                // Not awaited, because Orleans is waiting for this call to return, and stopping the host can take a long time.
                _ = Task.Run(() => host?.StopApplication(), CancellationToken.None);
            }

            throw;
        }
    }

    [LoggerMessage(EventId = 6, Level = LogLevel.Critical,
        Message = "This silo is shutting down, because the other members use a different membership table. {Reason}")]
    private partial void LogSuperseded(string reason);
}
