using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>Says once why a wait for a lock cannot end, if the voters do not answer within the timeout. A wait for another holder is silent.</summary>
internal sealed class LockWaitWarning : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task _watching;

    public LockWaitWarning(VerbContext call, GossipLocks locks, string name) => _watching = WatchAsync(call, locks, name, _end.Token);

    /// <summary>Ends the notice. It may be called again. Other errors than a missing majority are left to the wait itself.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_end.IsCancellationRequested)
        {
            await _end.CancelAsync();
            await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _end.Dispose();
        }
    }

    private static async Task WatchAsync(VerbContext call, GossipLocks locks, string name, CancellationToken end)
    {
        try
        {
            while (true)
            {
                await locks.FindAsync(name, end); // only a read proves a majority
                await Task.Delay(CommonOptions.DefaultTimeout, TimeProvider.System, end);
            }
        }
        catch (CoordinationUnavailableException e)
        {
            await call.Terminal.Error.WriteLineAsync(UntrustedText.Clean($"Still waiting for '{name}'. {e.Message}", int.MaxValue), CancellationToken.None);
        }
    }
}
