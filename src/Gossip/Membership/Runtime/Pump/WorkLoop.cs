using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>
/// Runs one engine (a protocol's state machine) on one thread at a time. The loop has no thread of its own. It runs on the thread that queues work, or on
/// a thread of the <see cref="Scheduler"/>.
/// </summary>
internal abstract class WorkLoop(Scheduler scheduler) : IThreadPoolWorkItem
{
    /// <summary>The maximum number of items that are handled before the engine's output is processed and its deadline is checked.</summary>
    protected const int BatchSize = 64;

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isRunning = 1; // 1 while a thread runs the loop, and also before the start and after the end
    private bool _isStarted;
    private volatile bool _isStopping;

    /// <summary>Called on the loop when an exception has ended it.</summary>
    public Action<Exception>? Failed { get; init; }

    /// <summary>Whether the loop is running, or is scheduled to run.</summary>
    public bool IsBusy => Volatile.Read(ref _isRunning) != 0 && !_isStopping;

    /// <summary>Completes when the loop has ended.</summary>
    public Task Ended => _ended.Task;

    protected Scheduler Scheduler => scheduler;

    protected bool IsStopping => _isStopping;

    protected abstract bool HasWork { get; }

    public void Start()
    {
        _isStarted = true;
        Volatile.Write(ref _isRunning, 0);
        Wake(inline: false);
    }

    /// <summary>Ends the loop without waiting for it. Waiting calls fail.</summary>
    public void Stop()
    {
        _isStopping = true;
        Wake(inline: false);
    }

    void IThreadPoolWorkItem.Execute() => Run();

    /// <summary>Handles some of the queued work. The rest is left to another thread, so that the calling thread can return to its own work.</summary>
    protected abstract void Work();

    /// <summary>Completes all waiting calls.</summary>
    /// <param name="hasFailed">Whether <see cref="Work"/> threw, so that the engine's last output cannot be trusted.</param>
    protected abstract void End(bool hasFailed);

    /// <summary>Starts the loop unless it is running. No item is missed, because a running loop checks for work once more before it goes idle.</summary>
    /// <param name="inline">Whether it may run on the calling thread. If so, the caller must not hold a lock.</param>
    protected void Wake(bool inline)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) != 0)
        {
            return;
        }

        if (inline)
        {
            Run();
        }
        else
        {
            scheduler.Queue(this);
        }
    }

    protected async Task StopAsync()
    {
        Stop();
        if (!_isStarted)
        {
            _ended.TrySetResult();
        }

        await _ended.Task.ConfigureAwait(false);
    }

    private void Run()
    {
        var hasFailed = false;
        try
        {
            if (!_isStopping)
            {
                Work();
            }
        }
        catch (Exception e)
        {
            // No input should cause an exception here. If one occurs anyway, the engine's state is unknown, so it must not go on.
            hasFailed = true;
            _isStopping = true;
            Failed?.Invoke(e);
        }

        if (_isStopping)
        {
            Finish(hasFailed);
            return;
        }

        Interlocked.Exchange(ref _isRunning, 0);
        if (_isStopping || HasWork)
        {
            Wake(inline: false);
        }
    }

    private void Finish(bool hasFailed)
    {
        try
        {
            End(hasFailed);
        }
        catch (Exception e)
        {
            Failed?.Invoke(e);
        }
        finally
        {
            _ended.TrySetResult();
        }
    }
}
