using System.Collections;
using System.ComponentModel;
using System.Globalization;
using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>Starts, finds and waits for processes. <see cref="System.Diagnostics.Process"/> cannot start one in a process group of its own.</summary>
internal static class UnixProcess
{
    private const int MaxListed = 4096;

    private static readonly Lock Gate = new();
    private static int _running;

    /// <summary>
    /// Stops .NET from collecting exit codes that this class waits for, which it does as process 1 of a container, or if SIGCHLD was ignored. Call it after
    /// the first signal registration. <see cref="System.Diagnostics.Process"/> cannot wait for a child afterwards.
    /// </summary>
    public static void TakeOverChildren() => _ = OperatingSystem.IsWindows() ? 0 : Libc.SetHandler(Libc.SigChld, handler: 0);

    /// <summary>Starts a program in a process group, and returns its id. Group 0 is a new one. A null pipe stands for the tool's own stream.</summary>
    /// <exception cref="Win32Exception">The program cannot be run.</exception>
    public static int Start(
        IReadOnlyList<string> command,
        IEnumerable<KeyValuePair<string, string>> variables,
        int group,
        AnonymousPipeServerStream? input,
        AnonymousPipeServerStream? output)
    {
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(static entry => (string)entry.Key, static entry => (string?)entry.Value, StringComparer.Ordinal);
        foreach (var (name, value) in variables)
        {
            environment[name] = value;
        }

        var file = File.Exists(command[0]) ? Path.GetFullPath(command[0]) : command[0]; // the current folder comes before PATH, as on Windows
        Span<byte> actions = stackalloc byte[Libc.OpaqueSize], attributes = stackalloc byte[Libc.OpaqueSize];
        Check(Libc.InitActions(actions));
        Check(Libc.InitAttributes(attributes));
        try
        {
            Check(Libc.SetFlags(attributes, Libc.SpawnSetGroup | Libc.SpawnSetDefaultSignals | Libc.SpawnSetSignalMask));
            Check(Libc.SetGroup(attributes, group));
            Check(Libc.SetDefaultSignals(attributes, Libc.SignalSet(Libc.SigPipe, Libc.SigTtin, Libc.SigTtou))); // or the program would ignore them too
            Check(input is null ? 0 : Libc.AddDuplicate(actions, (int)input.ClientSafePipeHandle.DangerousGetHandle(), to: 0));
            Check(output is null ? 0 : Libc.AddDuplicate(actions, (int)output.ClientSafePipeHandle.DangerousGetHandle(), to: 1));
            lock (Gate)
            {
                Check(Libc.Spawn(
                    out var process, file, actions, attributes, [.. command, null], [.. environment.Select(static pair => $"{pair.Key}={pair.Value}"), null]));
                _running++;
                return process;
            }
        }
        finally
        {
            _ = Libc.DestroyActions(actions);
            _ = Libc.DestroyAttributes(attributes);
            input?.DisposeLocalCopyOfClientHandle();
            output?.DisposeLocalCopyOfClientHandle();
        }
    }

    /// <summary>Blocks until a process has ended. Returns its exit code, or else the signal that ended it.</summary>
    /// <param name="process">The result of <see cref="Start"/>.</param>
    /// <param name="onSuspended">Gets the signal each time that one suspends the process.</param>
    public static (int ExitCode, int Signal) Wait(int process, Action<int> onSuspended)
    {
        const int SignalBits = 0x7F, Suspended = 0x7F;
        while (true)
        {
            var isKnown = Libc.Wait(process, out var status, Libc.WaitUntraced) == process;
            var signal = status & SignalBits;
            var detail = (byte)(status >> 8);
            if (isKnown && signal == Suspended)
            {
                onSuspended(detail);
            }
            else if (isKnown || Marshal.GetLastPInvokeError() != Libc.Eintr)
            {
                OnEnded();
                return isKnown ? (detail, signal) : (ExitCode.Failed, 0);
            }
        }
    }

    /// <summary>Lists a process and its descendants.</summary>
    public static IEnumerable<int> Tree(int process) => Children(process).SelectMany(Tree).Prepend(process);

    /// <summary>Lists the processes of some groups, also those whose parent has ended.</summary>
    public static IEnumerable<int> Members(IReadOnlySet<int> groups) => OperatingSystem.IsMacOS()
        ? groups.SelectMany(static group => ListOnMacOS(Libc.ListGroup, group))
        : ReadOrEmpty(static () => Directory.GetDirectories("/proc"))
            .Select(static folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var process) ? process : 0)
            .Where(process => process > 0 && groups.Contains(Libc.GetGroup(process)));

    /// <summary>Whether all processes of some groups have ended. In a container without an init process, orphans stay listed after their end.</summary>
    public static bool AreZombies(IReadOnlySet<int> groups) => OperatingSystem.IsLinux() && Directory.Exists("/proc/self") && Members(groups).All(IsZombie);

    /// <summary>Lists the children of the threads in a <c>task</c> folder of Linux. A thread that ends meanwhile does not hide those of the others.</summary>
    public static int[] ChildrenOfThreads(string folder) =>
    [
        .. ReadOrEmpty(() => Directory.GetDirectories(folder))
            .SelectMany(static thread => ReadOrEmpty(() => File.ReadAllText($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)))
            .Select(static child => int.Parse(child, CultureInfo.InvariantCulture)),
    ];

    private static bool IsZombie(int process)
    {
        try
        {
            var status = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/stat"));
            return status.AsSpan(status.LastIndexOf(')') + 1) is [] or [' ', 'Z', ..];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is IOException; // it has ended meanwhile
        }
    }

    private static int[] Children(int process) => OperatingSystem.IsMacOS()
        ? ListOnMacOS(Libc.ListChildren, process)
        : ChildrenOfThreads(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/task"));

    private static int[] ListOnMacOS(Func<int, Span<int>, int, int> list, int id)
    {
        var processes = new int[MaxListed];
        _ = list(id, processes, processes.Length * sizeof(int));
        return [.. processes.TakeWhile(static process => process > 0)];
    }

    private static string[] ReadOrEmpty(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // the process or thread has ended, or belongs to another user
        }
    }

    /// <summary>Process 1 inherits all orphans, and must collect them. It does so while no exit code is awaited.</summary>
    private static void OnEnded()
    {
        lock (Gate)
        {
            var collects = --_running == 0 && Environment.ProcessId == 1;
            while (collects)
            {
                collects = Libc.Wait(-1, out _, Libc.WaitNoHang) > 0;
            }
        }
    }

    private static void Check(int error)
    {
        if (error != 0)
        {
            throw new Win32Exception(error);
        }
    }
}
