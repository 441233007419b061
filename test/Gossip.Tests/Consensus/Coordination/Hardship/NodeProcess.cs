using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>The commands and reports of a process that runs <see cref="NodeProgram"/>.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private readonly TestProcess _process;
    private readonly Channel<string[]> _answers = Channel.CreateUnbounded<string[]>();
    private readonly Channel<string[]> _lockReports = Channel.CreateUnbounded<string[]>();
    private readonly Lock _gate = new();
    private readonly CuttableLinks.Relay? _relay;
    private int _pauses;

    public NodeProcess(NodeSetup setup, CuttableLinks.Relay? relay)
    {
        (_relay, setup) = (relay, setup with { Relay = relay?.Address });
        _process = ChildTest.Start(typeof(NodeProgram), nameof(NodeProgram.Run), (NodeProgram.Setting, JsonSerializer.Serialize(setup)), line =>
        {
            if (line.IndexOf('@', StringComparison.Ordinal) is >= 0 and var start && line[(start + 1)..].Split(' ') is [_, var word, ..] report)
            {
                (word is "held" or "cancelled" or "ended" ? _lockReports : _answers).Writer.TryWrite(report);
            }
        });
    }

    public NodeId Id { get; private set; }

    /// <summary>The node's reports and its log so far.</summary>
    public string Output => _process.Output;

    /// <summary>Whether the node has reported something about its lock that the test has not expected yet.</summary>
    public bool HasLockReport => _lockReports.Reader.TryPeek(out _);

    public async Task StartedAsync()
    {
        var report = await NextAsync(_answers, "started");
        Id = NodeId.Parse(report[2]);
        _relay?.ForwardTo(Id, IPEndPoint.Parse(report[3]));
    }

    public async Task DoAsync(string command)
    {
        await _process.WriteLineAsync(command);
        await NextAsync(_answers, "did");
    }

    /// <summary>Waits for the next report about the lock. Returns its time, which all processes of a machine count alike, and its fencing token.</summary>
    public async Task<(long At, long Token)> ExpectAsync(string word)
    {
        var report = await NextAsync(_lockReports, word);
        return (long.Parse(report[0], CultureInfo.InvariantCulture), long.Parse(report.ElementAtOrDefault(2) ?? "0", CultureInfo.InvariantCulture));
    }

    /// <summary>Stops the node in order, and waits until the process has ended.</summary>
    public async Task StopAsync()
    {
        await _process.WriteLineAsync("stop");
        Assert.True(await _process.WaitForExitAsync() == 0, $"The node did not stop in order:\n{_process.Output}");
    }

    public void Kill() => _process.Kill();

    /// <summary>Stops the process with a signal. It continues after as many calls to <see cref="Resume"/>.</summary>
    public void Pause() => Count(+1);

    public void Resume() => Count(-1);

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    /// <summary>Takes the next report. Fails with the output of the process if the report has another word, or does not come.</summary>
    private async Task<string[]> NextAsync(Channel<string[]> reports, string word)
    {
        string[]? report = null;
        await _process.WhenAsync(_ => reports.Reader.TryRead(out report));
        Assert.True(report![1] == word, $"The node did not report '{word}', but '{string.Join(' ', report[1..])}':\n{_process.Output}");
        return report;
    }

    private void Count(int change)
    {
        lock (_gate)
        {
            _pauses += change;
            _process.Signal(_pauses > 0 ? "STOP" : "CONT");
        }
    }
}
