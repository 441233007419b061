using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>
/// Turns Ctrl+C into cancellation of the innermost running command. In <c>gossip shell</c>, that is the current command rather than the shell itself.
/// SIGTERM, SIGHUP and SIGQUIT cancel all commands.
/// </summary>
internal sealed class CtrlCHandler : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Stack<CancellationTokenSource> _running = new();
    private readonly List<Listener> _listeners = [];
    private readonly PosixSignalRegistration[] _signals;

    public CtrlCHandler() => _signals =
    [
        .. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT }
            .Select(signal => PosixSignalRegistration.Create(signal, context => context.Cancel = Receive(signal))),
    ];

    /// <summary>The latest signal, or SIGTERM if there was none.</summary>
    public PosixSignal LastSignal { get; private set; } = PosixSignal.SIGTERM;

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

    /// <summary>Passes each signal to a callback, before it cancels a command, until the result is disposed.</summary>
    public IDisposable Listen(Action<PosixSignal> onSignal)
    {
        lock (_gate)
        {
            _listeners.Add(new Listener(this, onSignal));
            return _listeners[^1];
        }
    }

    public void Dispose() => Array.ForEach(_signals, static signal => signal.Dispose());

    /// <summary>Handles a signal.</summary>
    /// <returns>
    /// False if the signal ends the process, as a second Ctrl+C does. It never does while there is a listener: <c>timeout</c> and a closing terminal send
    /// their signal twice, which must not cut a clean-up short.
    /// </returns>
    public bool Receive(PosixSignal signal)
    {
        lock (_gate)
        {
            LastSignal = signal;
            _listeners.ForEach(listener => listener.OnSignal(signal));
            return (_running.Count > 0 && Cancel(signal == PosixSignal.SIGINT ? _running.Peek() : _running.Last())) || _listeners.Count > 0;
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

    private sealed class Listener(CtrlCHandler owner, Action<PosixSignal> onSignal) : IDisposable
    {
        public Action<PosixSignal> OnSignal => onSignal;

        public void Dispose()
        {
            lock (owner._gate)
            {
                owner._listeners.Remove(this);
            }
        }
    }
}
