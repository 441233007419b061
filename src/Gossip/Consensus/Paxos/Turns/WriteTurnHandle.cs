namespace Gossip.Paxos;

/// <summary>
/// A caller's turn to read and then write (see <see cref="WriteTurnQueue"/>). Disposing the handle ends the turn. A turn that is still pending ends as soon as
/// it is granted.
/// </summary>
internal sealed class WriteTurnHandle(Action<ulong> end) : IAsyncDisposable
{
    private readonly TaskCompletionSource<ulong> _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isDisposed;

    /// <summary>Completes when the turn is granted, or when the caller continues without one.</summary>
    public Task Granted => _granted.Task;

    public void Grant(ulong number) => _granted.TrySetResult(number);

    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _ = EndAsync();
        }

        return ValueTask.CompletedTask;
    }

    private async Task EndAsync() => end(await _granted.Task.ConfigureAwait(false));
}
