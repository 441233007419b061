using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>A process that runs <see cref="NodeProgram"/>.</summary>
internal sealed class NodeProcess : IDisposable
{
    private static readonly (int Stop, int Continue) Signals = OperatingSystem.IsLinux() ? (19, 18) : (17, 19);

    private readonly Process _process;
    private readonly Channel<string[]> _answers = Channel.CreateUnbounded<string[]>();
    private readonly Channel<string[]> _lockReports = Channel.CreateUnbounded<string[]>();
    private readonly Lock _gate = new();
    private readonly CuttableLinks.Relay? _relay;
    private int _pauses;

    public NodeProcess(NodeSetup setup, CuttableLinks.Relay? relay)
    {
        (_relay, setup) = (relay, setup with { Relay = relay?.Address });
        _process = ChildTest.StartWithPipes(typeof(NodeProgram), nameof(NodeProgram.Run), (NodeProgram.Setting, JsonSerializer.Serialize(setup)));
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.IndexOf('@', StringComparison.Ordinal) is int start and >= 0 && line.Data[(start + 1)..].Split(' ') is [_, var word, ..] report)
            {
                (word is "held" or "cancelled" or "ended" ? _lockReports : _answers).Writer.TryWrite(report);
            }
        };
        _process.BeginOutputReadLine();
    }

    public NodeId Id { get; private set; }

    /// <summary>Whether the node has reported something about its lock that the test has not expected yet.</summary>
    public bool HasLockReport => _lockReports.Reader.TryPeek(out _);

    public async Task StartedAsync()
    {
        var report = await _answers.NextAsync();
        Id = NodeId.Parse(report[2]);
        _relay?.ForwardTo(Id, IPEndPoint.Parse(report[3]));
    }

    public async Task DoAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        await _answers.NextAsync();
    }

    /// <summary>Waits for the next report about the lock. Returns its time, which all processes of a machine count alike, and its fencing token.</summary>
    public async Task<(long At, long Token)> ExpectAsync(string word)
    {
        var report = await _lockReports.NextAsync();
        Assert.Equal(word, report[1]);
        return (long.Parse(report[0], CultureInfo.InvariantCulture), long.Parse(report.ElementAtOrDefault(2) ?? "0", CultureInfo.InvariantCulture));
    }

    /// <summary>Stops the node in order, and waits until the process has ended.</summary>
    public async Task StopAsync()
    {
        await _process.StandardInput.WriteLineAsync("stop");
        await _process.WaitForExitAsync().InTime();
        Assert.Equal(0, _process.ExitCode);
    }

    public void Kill() => _process.Kill();

    /// <summary>Stops the process with a signal. It continues after as many calls to <see cref="Resume"/>.</summary>
    public void Pause() => Count(+1);

    public void Resume() => Count(-1);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);

    private void Count(int change)
    {
        lock (_gate)
        {
            _pauses += change;
            if (!_process.HasExited)
            {
                _ = Signal(_process.Id, _pauses > 0 ? Signals.Stop : Signals.Continue);
            }
        }
    }
}
