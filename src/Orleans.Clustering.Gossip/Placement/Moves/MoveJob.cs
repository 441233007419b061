using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>A <see cref="GrainMoveLoop"/> in the background, which callers follow. It outlasts a caller that loses its connection. Thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The source has no timer, so there is nothing to release.")]
internal sealed class MoveJob
{
    private readonly CancellationTokenSource _cancellation = new();
    private readonly GrainMoveLoop _run;

    /// <param name="run">The run.</param>
    /// <param name="afterwards">Gets the result before any caller does, or the error. Both are null if the run was cancelled.</param>
    public MoveJob(GrainMoveLoop run, Func<MigrationReport?, Exception?, Task> afterwards)
    {
        _run = run;
        using (ExecutionContext.SuppressFlow()) // the caller's RequestContext is not meant for the grains
        {
            Result = Task.Run(() => RunAsync(afterwards), CancellationToken.None);
        }
    }

    /// <summary>The result, which is null if the job was cancelled.</summary>
    public Task<MigrationReport?> Result { get; }

    public MigrationReport Progress => _run.Progress;

    public bool IsRunning => !Result.IsCompleted;

    /// <summary>Completes when the job begins no further migration.</summary>
    public async Task CancelAsync()
    {
        await _cancellation.CancelAsync().ConfigureAwait(false);
        await ((Task)Result).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<MigrationReport?> RunAsync(Func<MigrationReport?, Exception?, Task> afterwards)
    {
        MigrationReport? result = null;
        Exception? error = null;
        try
        {
            result = await _run.RunAsync(_cancellation.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_cancellation.IsCancellationRequested)
        {
            // A null result means that the job was cancelled.
        }
        catch (Exception e)
        {
            error = e;
            throw;
        }
        finally
        {
            await afterwards(result, error).ConfigureAwait(false);
        }

        return result;
    }
}
