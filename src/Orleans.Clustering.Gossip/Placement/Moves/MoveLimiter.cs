using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>Limits the deactivations, migrations and bytes that a silo has under way, and lets some grains move alone. Thread-safe.</summary>
/// <remarks>
/// Orleans sends migrations in batches, and a batch ends when all its grains are active. A moving grain holds its calls until its own batch ends. So a grain
/// that calls another moving grain while it activates would wait until that call times out.
/// </remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphores have no wait handles, so there is nothing to release.")]
internal sealed class MoveLimiter
{
    /// <summary>The number of deactivations under way.</summary>
    public const int Places = 512;

    public const int ForDeactivation = 1;

    /// <summary>The bytes of the states under way. They share Orleans' connection with the calls of all other grains.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>The number of migrations under way. Their calls wait if the receiving silo hangs.</summary>
    private const int MaxMigrations = 64;

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly SemaphoreSlim _free = new(Places, Places);

    /// <summary>Gets the places for a migration whose states have at most <see cref="MaxBytes"/>.</summary>
    public static int ForMigration(long bytes) => (int)Math.Max(Places / MaxMigrations, ((bytes * Places) + MaxBytes - 1) / MaxBytes);

    /// <summary>Takes some places, or all of them to move alone. If it throws, it has taken none.</summary>
    public async Task EnterAsync(int places, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        var taken = 0;
        try
        {
            for (; taken < places; taken++)
            {
                await _free.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (taken > 0)
        {
            Leave(taken);
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Leave(int places) => _free.Release(places);
}
