using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>
/// Turns Ctrl+C into cancellation of the innermost running command. In <c>gossip shell</c>, that is the current command rather than the shell itself.
/// SIGTERM cancels all commands.
/// </summary>
internal sealed class Interrupts : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Stack<CancellationTokenSource> _running = new();
    private readonly PosixSignalRegistration[] _signals;

    public Interrupts() => _signals =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = Interrupt()),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = Terminate()),
    ];

    /// <summary>Registers a command that is starting. When it has finished, call <c>End</c> instead of disposing the returned source.</summary>
    public CancellationTokenSource Begin(CancellationToken outer = default)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(outer);
        lock (_gate)
        {
            _running.Push(source);
        }

        return source;
    }

    public void End()
    {
        lock (_gate)
        {
            _running.Pop().Dispose();
        }
    }

    /// <summary>Cancels the innermost command.</summary>
    /// <returns>False if no command is running, or the innermost one was already cancelled. The signal then ends the process, as on a second Ctrl+C.</returns>
    public bool Interrupt()
    {
        lock (_gate)
        {
            return _running.TryPeek(out var innermost) && Cancel(innermost);
        }
    }

    public void Dispose() => Array.ForEach(_signals, static signal => signal.Dispose());

    private bool Terminate()
    {
        lock (_gate)
        {
            return _running.Count > 0 && Cancel(_running.Last());
        }
    }

    private static bool Cancel(CancellationTokenSource source)
    {
        if (source.IsCancellationRequested)
        {
            return false;
        }

        _ = source.CancelAsync(); // runs the token's callbacks outside the lock, because they may begin or end a command
        return true;
    }
}
