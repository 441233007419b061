using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>
/// A running program with the processes that it starts. If the tool ends before it has disposed the job, even by SIGKILL, all of them are killed. Disposal
/// lets the remaining processes run.
/// </summary>
internal abstract class Job : IDisposable
{
    /// <summary>As in a shell, the exit code of a program that a signal has ended is this number plus that of the signal.</summary>
    protected const int SignalExitBase = 128;

    /// <summary>The exit code of the program.</summary>
    public abstract Task<int> Exit { get; }

    /// <summary>Whether any process of the job still runs.</summary>
    public abstract bool IsRunning { get; }

    /// <summary>The program's standard input. Null if it shares the tool's.</summary>
    public Stream? Input { get; protected init; }

    /// <summary>The program's standard output. Null if it shares the tool's.</summary>
    public Stream? Output { get; protected init; }

    /// <summary>Starts a program that shares the tool's standard streams.</summary>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="variables">Environment variables, in addition to the tool's.</param>
    /// <param name="mayResume">Whether the program may continue after the terminal has suspended it.</param>
    public static Job Start(IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables, Func<bool> mayResume) => Start(
        command[0],
        () => OperatingSystem.IsWindows()
            ? new WindowsJob(new(command[0], command.Skip(1)), variables)
            : new UnixJob(command, variables, isPiped: false, mayResume));

    /// <summary>Starts a line of the system shell, with <see cref="Input"/> and <see cref="Output"/>.</summary>
    public static Job StartShell(string line, IReadOnlyDictionary<string, string> variables) => Start(
        line,
        () => OperatingSystem.IsWindows()

            // cmd.exe knows no escaped quotes. With /s it removes the outer pair, and takes the rest as it is.
            ? new WindowsJob(
                new("cmd.exe", $"/d /s /c \"{line}\"") { UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true }, variables)
            : new UnixJob(["/bin/sh", "-c", line], variables, isPiped: true, static () => true));

    /// <summary>Asks all processes to end.</summary>
    public abstract void Signal(PosixSignal signal);

    /// <summary>Kills all processes, on the calling thread.</summary>
    public abstract void Kill();

    public virtual void Dispose()
    {
        Input?.Dispose();
        Output?.Dispose();
        GC.SuppressFinalize(this);
    }

    private static Job Start(string name, Func<Job> start)
    {
        try
        {
            return start();
        }
        catch (Win32Exception e)
        {
            throw new ToolException(ExitCode.Usage, $"'{name}' cannot be run: {Marshal.GetPInvokeErrorMessage(e.NativeErrorCode).TrimEnd('.')}.");
        }
    }
}
