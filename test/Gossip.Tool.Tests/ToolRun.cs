using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>The end of a command line.</summary>
internal sealed record ToolResult(int ExitCode, string Output, string Error);

/// <summary>One command line, run in this process.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "EndAsync disposes what needs it. Every test calls it.")]
internal sealed class ToolRun
{
    private readonly CtrlCHandler _interrupts = new();
    private readonly Printed _output;
    private readonly Printed _error = new();
    private readonly Task<int> _run;

    public ToolRun(string[] arguments, string input = "", int? width = null, Stream? pipe = null, Action? beforeOutput = null)
    {
        _output = new Printed(beforeOutput);
        var terminal = new Terminal(new StringReader(input), TextWriter.Synchronized(_output), TextWriter.Synchronized(_error), width)
        {
            OpenBinaryInput = pipe is null ? null : () => pipe,
            OpenBinaryOutput = pipe is null ? null : () => pipe,
        };
        _run = Task.Run(() => GossipCommand.RunAsync(arguments, terminal, _interrupts, cancellationToken: TestContext.Current.CancellationToken));
    }

    /// <summary>What was printed until now. Fails once the command has ended.</summary>
    public string Output => _run.IsCompleted ? throw new InvalidOperationException($"The command has ended: {Text(_output)}{Text(_error)}") : Text(_output);

    /// <summary>Waits until the output contains a text.</summary>
    public Task ShowsAsync(string text) => Awaiting.UntilAsync(() =>
    {
        Assert.False(_run.IsCompleted && !Text(_output).Contains(text, StringComparison.Ordinal), $"It ended without '{text}': {Text(_output)}{Text(_error)}");
        return Text(_output).Contains(text, StringComparison.Ordinal);
    });

    /// <summary>Waits until the standard error contains a text.</summary>
    public Task HintsAsync(string text) => Awaiting.UntilAsync(() =>
    {
        Assert.False(_run.IsCompleted && !Text(_error).Contains(text, StringComparison.Ordinal), $"It ended without '{text}': {Text(_error)}");
        return Text(_error).Contains(text, StringComparison.Ordinal);
    });

    public void Signal(PosixSignal signal) => _interrupts.Receive(signal);

    /// <summary>Presses Ctrl+C, and waits for the end.</summary>
    public Task<ToolResult> InterruptAsync()
    {
        Signal(PosixSignal.SIGINT);
        return EndAsync();
    }

    public async Task<ToolResult> EndAsync()
    {
        try
        {
            return new ToolResult(await _run.InTime(), Text(_output), Text(_error));
        }
        finally
        {
            _interrupts.Dispose();
        }
    }

    private static string Text(Printed writer) => writer.ToString();

    /// <summary>Text that a test can read while the command writes.</summary>
    private sealed class Printed(Action? beforeFirst = null) : TextWriter(CultureInfo.InvariantCulture)
    {
        private readonly ConcurrentQueue<char> _text = new();

        public override Encoding Encoding => Encoding.Unicode;

        public override void Write(char value)
        {
            if (_text.IsEmpty)
            {
                beforeFirst?.Invoke();
            }

            _text.Enqueue(value);
        }

        public override string ToString() => new(_text.ToArray());
    }
}
