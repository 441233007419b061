using System.ComponentModel;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gossip.Tool;

/// <summary>
/// A process group, and the groups that its descendants create, as <c>timeout</c> does. A signal to a group also reaches processes whose parent has ended.
/// </summary>
/// <remarks>
/// Only one group can use the terminal. The program gets it on its first attempt, as with <c>sudo</c>. Until then, Ctrl+C reaches the tool and its caller,
/// and a pager in the same pipeline works.
/// </remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class UnixJob : Job
{
    private readonly Lock _gate = new();
    private readonly HashSet<int> _groups = [];
    private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Watchdog _watchdog = new();

    /// <summary>An idle process that creates the program's group. The watchdog so knows the group before the program runs.</summary>
    private readonly Watchdog _founder = new();
    private readonly SuspendBlocker _stops = new();
    private readonly Func<bool> _mayResume;
    private readonly int _program;
    private bool _hasEnded;
    private int _terminal = -1;
    private int _terminalGroup;
    private TerminalMode? _modeBeforeHandover;

    public UnixJob(IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables, bool isPiped, Func<bool> mayResume)
    {
        var input = isPiped ? new AnonymousPipeServerStream(PipeDirection.Out) : null;
        var output = isPiped ? new AnonymousPipeServerStream(PipeDirection.In) : null;
        Input = input;
        Output = output;
        _mayResume = mayResume;
        try
        {
            _groups.Add(_founder.Id);
            _watchdog.Guard(_groups);
            _program = UnixProcess.Start(command, variables, _founder.Id, input, output);
            _watchdog.Guard(Roots);
            _ = Libc.Kill(_founder.Id, Libc.SigKill);
        }
        catch (Win32Exception)
        {
            Dispose();
            throw;
        }

        new Thread(Wait) { IsBackground = true, Name = "Gossip job" }.Start();
    }

    public override Task<int> Exit => _exit.Task;

    public override bool IsRunning
    {
        get
        {
            lock (_gate)
            {
                FindGroups();
                return !Exit.IsCompleted || (_groups.Count > 0 && !UnixProcess.AreZombies(_groups));
            }
        }
    }

    /// <summary>The ids from which all processes of the job can be found.</summary>
    private IEnumerable<int> Roots => _hasEnded ? _groups : _groups.Append(_program);

    public override void Signal(PosixSignal signal)
    {
        lock (_gate)
        {
            FindGroups();
            Send(signal switch
            {
                PosixSignal.SIGHUP => Libc.SigHup,
                PosixSignal.SIGINT => Libc.SigInt,
                PosixSignal.SIGQUIT => Libc.SigQuit,
                _ => Libc.SigTerm,
            });
            Resume(); // a suspended process handles no signal
        }
    }

    public override void Kill()
    {
        lock (_gate)
        {
            try
            {
                // Suspended processes do no work and start no others, and their children can still be found.
                do
                {
                    Send(Libc.SigStop);
                }
                while (FindGroups());
            }
            finally
            {
                Send(Libc.SigKill);
            }
        }
    }

    public override void Dispose()
    {
        _watchdog.Dispose();
        _founder.Dispose();
        _stops.Dispose();
        base.Dispose();
    }

    /// <summary>Updates the list of groups. Returns whether one was added.</summary>
    private bool FindGroups()
    {
        _groups.RemoveWhere(static group => !CanSignal(group)); // the number of an empty group can be used again
        var known = _groups.Count;
        var ownGroup = Libc.GetGroup(0);
        var processes = Roots.Union(UnixProcess.Members(_groups)).SelectMany(UnixProcess.Tree);
        _groups.UnionWith([.. processes.Select(Libc.GetGroup).Where(group => group > 1 && group != ownGroup && CanSignal(group))]);
        _watchdog.Guard(Roots);
        return _groups.Count > known;
    }

    private static bool CanSignal(int group) => Libc.Kill(-group, signal: 0) == 0;

    private void Send(int signal)
    {
        lock (_gate)
        {
            foreach (var group in _groups)
            {
                _ = Libc.Kill(-group, signal);
            }
        }
    }

    private void Resume()
    {
        if (_mayResume())
        {
            Send(Libc.SigCont);
        }
    }

    /// <summary>Whether the terminal still belongs to the job, or to a process group that has ended.</summary>
    private bool MayTakeTerminalBack()
    {
        var owner = Libc.GetForeground(_terminal);
        return owner > 1 && (owner == _terminalGroup || !CanSignal(owner));
    }

    private void Wait()
    {
        var (exitCode, signal) = UnixProcess.Wait(_program, OnSuspended);
        lock (_gate)
        {
            _hasEnded = true;
            _watchdog.Guard(Roots);
        }

        if (_modeBeforeHandover is not null && MayTakeTerminalBack())
        {
            _ = Libc.ChangeThreadMask(Libc.SigBlock, Libc.SignalSet(Libc.SigTtou), previous: 0); // or the next call would suspend the tool
            _ = Libc.SetForeground(_terminal, Libc.GetGroup(0));
            if (signal != 0)
            {
                _modeBeforeHandover.Restore(); // the program may have turned echo off
            }
        }

        _ = _terminal < 0 ? 0 : Libc.Close(_terminal);
        _exit.SetResult(signal == 0 ? exitCode : SignalExitBase + signal);
    }

    private void OnSuspended(int signal)
    {
        lock (_gate)
        {
            FindGroups();
        }

        if (signal is Libc.SigTtin or Libc.SigTtou)
        {
            HandOverTerminal(signal);
        }

        if (signal != Libc.SigStop)
        {
            Resume();
        }
    }

    private void HandOverTerminal(int signal)
    {
        if (_terminal < 0)
        {
            _terminal = Libc.Open("/dev/tty", Libc.OpenReadWrite);
        }

        _terminalGroup = Libc.GetGroup(_program);
        var foreground = Libc.GetForeground(_terminal);
        if (foreground == Libc.GetGroup(0))
        {
            _modeBeforeHandover ??= new TerminalMode(_terminal);
            _ = Libc.SetForeground(_terminal, _terminalGroup);
        }
        else if (foreground > 0 && foreground != _terminalGroup)
        {
            // The tool runs in the background. It suspends itself with the program, so that its shell reports the job and `fg` continues both.
            Send(Libc.SigStop);
            SuspendBlocker.SuspendTool(signal);
        }
    }
}
