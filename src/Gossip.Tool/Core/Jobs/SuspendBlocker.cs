using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gossip.Tool;

/// <summary>
/// Until disposal, keeps the terminal from suspending the tool, which would stop the renewals of the lock but not the program. Ctrl+Z sends SIGTSTP. The
/// tool's whole group gets SIGTTIN or SIGTTOU when one of its processes, such as a pager, uses the terminal from the background.
/// </summary>
/// <remarks>Those two are ignored rather than caught: with a handler, the tool's own write to the terminal would raise the signal again without end.</remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class SuspendBlocker : IDisposable
{
    private const nint Default = 0, Ignore = 1;

    /// <summary>How long a tool in the background waits before its program may try the terminal again.</summary>
    private static readonly TimeSpan BackgroundPause = TimeSpan.FromMilliseconds(100);

    private static readonly Lock Gate = new();
    private static int _users;

    private readonly PosixSignalRegistration _suspension = PosixSignalRegistration.Create(PosixSignal.SIGTSTP, static signal => signal.Cancel = true);

    public SuspendBlocker() => AddUsers(1);

    /// <summary>Suspends the tool's group with SIGTTIN or SIGTTOU, and returns after it has continued. Suspend the program first.</summary>
    public static void SuspendTool(int signal)
    {
        lock (Gate)
        {
            _ = Libc.SetHandler(signal, Default);
            _ = Libc.Kill(process: 0, signal);
            Task.Delay(BackgroundPause, TimeProvider.System).Wait();
            AddUsers(0);
        }
    }

    public void Dispose()
    {
        _suspension.Dispose();
        AddUsers(-1);
    }

    private static void AddUsers(int count)
    {
        lock (Gate)
        {
            _users += count;
            _ = Libc.SetHandler(Libc.SigTtin, _users > 0 ? Ignore : Default);
            _ = Libc.SetHandler(Libc.SigTtou, _users > 0 ? Ignore : Default);
        }
    }
}
