using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Starts the processes of one cluster. They end at its disposal, and Linux ends them if the test is killed, even while they are paused.</summary>
internal sealed class Launcher : IAsyncDisposable
{
    /// <summary>Settings that save processor time. Code runs as it was first compiled, and idle threads do not spin.</summary>
    private static readonly Dictionary<string, string> Thrift = new()
    {
        ["DOTNET_TC_CallCounting"] = "0",
        ["DOTNET_EnableWriteXorExecute"] = "0",
        ["DOTNET_EnableDiagnostics"] = "0",
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_GCgen0size"] = "0x1000000",
    };

    private readonly BlockingCollection<Task> _starts = [];
    private readonly ConcurrentStack<TestProcess> _processes = new();

    public Launcher(string folder)
    {
        Folder = Directory.CreateDirectory(folder).FullName;
        Log = new ProcessLog("events", Folder);
        new Thread(StartAll) { IsBackground = true }.Start();
    }

    public string Folder { get; }

    /// <summary>Gets the log of faults and short commands.</summary>
    public ProcessLog Log { get; }

    /// <summary>Starts a program. Without a name, it has no log of its own.</summary>
    public async Task<TestProcess> StartAsync(string[] command, string? name = null, Action<string>? onLine = null)
    {
        // Orleans aborts a dead silo, which would leave a core dump.
        var program = new ProcessStartInfo("setpriv", ["--pdeathsig=KILL", "prlimit", "--core=0", .. command]) { WorkingDirectory = Folder };
        program.Environment["PATH"] += ":/usr/sbin:/sbin";
        foreach (var (variable, value) in Thrift)
        {
            program.Environment[variable] = value;
        }

        var log = name is null ? Log : new ProcessLog(name, Folder);
        var start = new Task<TestProcess>(() => TestProcess.Start(program, onLine, log), TaskCreationOptions.RunContinuationsAsynchronously);
        _starts.Add(start);
        var process = await start;
        _processes.Push(process);
        return process;
    }

    /// <summary>Runs a program that must succeed. Returns its output.</summary>
    public async Task<string> RunAsync(string[] command)
    {
        var process = await StartAsync(command);
        var exitCode = await process.WaitForExitAsync();
        Assert.True(exitCode == 0, $"{string.Join(' ', command)}\n{process.Output}");
        return process.Output;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
        }

        foreach (var process in _processes)
        {
            await process.WaitForExitAsync(cancellationToken: CancellationToken.None);
            await process.DisposeAsync();
        }

        _starts.CompleteAdding();
    }

    /// <summary>Linux kills a child when the thread ends that started it, so that thread cannot be one of the pool.</summary>
    private void StartAll()
    {
        foreach (var start in _starts.GetConsumingEnumerable())
        {
            start.RunSynchronously(TaskScheduler.Default);
        }
    }
}
