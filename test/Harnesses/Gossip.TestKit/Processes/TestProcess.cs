using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading.Channels;
using Xunit;

namespace Gossip.Tests;

/// <summary>The harness for processes: a program with its input, its output line by line, and signals. Disposal ends it and its children.</summary>
internal sealed class TestProcess : IAsyncDisposable
{
    /// <summary>The default limit of every wait. It only keeps a test from hanging.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly Process _process;
    private readonly StringBuilder _output = new();
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly Lock _gate = new();
    private readonly Task<string[]> _reading;
    private TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TestProcess(Process process, Action<string> onLine)
    {
        _process = process;
        _reading = Task.WhenAll(ReadAsync(process.StandardOutput, _lines.Writer, onLine), ReadAsync(process.StandardError, null, onLine));
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>The lines of the standard output and the standard error so far.</summary>
    public string Output
    {
        get
        {
            lock (_gate)
            {
                return _output.ToString();
            }
        }
    }

    /// <summary>Asserts on the <see cref="Output"/> at disposal.</summary>
    public Action<string>? CheckOutput { get; set; }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TestProcess Start(string program, params string[] arguments) => Start(new ProcessStartInfo(program, arguments));

    /// <param name="start">The program.</param>
    /// <param name="onLine">Gets each line of the standard output and the standard error.</param>
    /// <param name="log">Gets the same lines. Default: a new log with the program's name.</param>
    public static TestProcess Start(ProcessStartInfo start, Action<string>? onLine = null, ProcessLog? log = null)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.StandardOutputEncoding = Encoding.UTF8;
        log ??= new ProcessLog(Path.GetFileNameWithoutExtension(start.FileName));
        log.Add($"{start.FileName} {string.Join(' ', start.ArgumentList)}");
        return new TestProcess(Process.Start(start)!, log.Add + onLine);
    }

    /// <summary>Starts a server of a Debian package, and waits until it is ready. Skips the test if the server is not installed.</summary>
    public static async Task<TestProcess> StartServerAsync(string package, string program, string[] arguments, Func<Task<bool>> isReady)
    {
        Skipping.Unless(OperatingSystem.IsLinux(), $"{program} is looked for on Linux only.");
        TestProcess server = null!;
        try
        {
            var start = new ProcessStartInfo(program, arguments);
            start.Environment["PATH"] += ":/usr/sbin:/sbin";
            server = Start(start);
        }
        catch (Win32Exception)
        {
            Skipping.Because($"{program} is not installed: apt-get install {package}.");
        }

        try
        {
            for (var waiting = Stopwatch.StartNew(); !await isReady(); await Task.Delay(5, Token))
            {
                Assert.True(!server.HasExited && waiting.Elapsed < Patience, $"{program} did not start:\n{server.Output}");
            }

            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a program to its end.</summary>
    /// <param name="start">The program.</param>
    /// <param name="input">Its whole input.</param>
    /// <param name="patience">The time limit. Default: some minutes.</param>
    /// <param name="cancellationToken">Ends the program. Default: the test's token.</param>
    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(
        ProcessStartInfo start, string? input = null, TimeSpan? patience = null, CancellationToken? cancellationToken = null)
    {
        await using var process = Start(start);
        if (input is not null)
        {
            await process._process.StandardInput.WriteAsync(input);
            process._process.StandardInput.Close();
        }

        var exitCode = await process.WaitForExitAsync(patience, cancellationToken);
        var texts = await process._reading;
        return (exitCode, texts[0], texts[1]);
    }

    public async Task WriteLineAsync(string line)
    {
        await _process.StandardInput.WriteLineAsync(line);
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>Waits for the next line of the standard output.</summary>
    public async Task<string> ReadLineAsync(TimeSpan? patience = null)
    {
        Assert.True(
            await _lines.Reader.WaitToReadAsync(Token).AsTask().WaitAsync(patience ?? Patience, Token),
            $"It ended before it printed the next line:\n{Output}");
        return await _lines.Reader.ReadAsync(Token);
    }

    /// <summary>Waits until a condition on the output holds.</summary>
    public async Task WhenAsync(Predicate<string> condition)
    {
        var limit = Task.Delay(Patience, Token);
        while (true)
        {
            Task news;
            lock (_gate)
            {
                news = _news.Task;
            }

            var hasEnded = _reading.IsCompleted;
            if (condition(Output))
            {
                return;
            }

            Assert.False(hasEnded, $"It ended before it printed what was waited for:\n{Output}");
            Assert.True(await Task.WhenAny(news, _reading, limit) != limit, $"It did not print what was waited for:\n{Output}");
        }
    }

    public Task WhenAsync(string text) => WhenAsync(output => output.Contains(text, StringComparison.Ordinal));

    /// <summary>Ends this process only, at once, as a crash would.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Sends a Unix signal, unless the process has ended: KILL, TERM, STOP or CONT. Skips the test on Windows.</summary>
    public void Signal(string signal)
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no signals.");
        var number = signal switch
        {
            "KILL" => 9,
            "TERM" => 15,
            "STOP" => OperatingSystem.IsLinux() ? 19 : 17,
            "CONT" => OperatingSystem.IsLinux() ? 18 : 19,
            _ => throw new ArgumentOutOfRangeException(nameof(signal), signal, null),
        };
        Assert.True(HasExited || SendSignal(Id, number) == 0 || HasExited, $"The signal {signal} was not sent.");
    }

    /// <summary>Waits for the end of the process and of its output. Returns the exit code.</summary>
    /// <exception cref="TimeoutException">It has not ended in time.</exception>
    public async Task<int> WaitForExitAsync(TimeSpan? patience = null, CancellationToken? cancellationToken = null)
    {
        await Task.WhenAll(_process.WaitForExitAsync(CancellationToken.None), _reading).WaitAsync(patience ?? Patience, cancellationToken ?? Token);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        var beforeKill = HasExited ? null : Output; // children that die one by one may complain about each other
        if (beforeKill is not null)
        {
            _process.Kill(entireProcessTree: true);
        }

        await WaitForExitAsync(null, CancellationToken.None);
        _process.Dispose();
        CheckOutput?.Invoke(beforeKill ?? Output);
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int process, int signal);

    private async Task<string> ReadAsync(StreamReader reader, ChannelWriter<string>? lines, Action<string> onLine)
    {
        var text = new StringBuilder();
        while (await reader.ReadLineAsync(CancellationToken.None).ConfigureAwait(false) is { } line)
        {
            text.Append(line).Append('\n');
            lines?.TryWrite(line);
            onLine(line);
            lock (_gate)
            {
                _output.AppendLine(line);
                _news.TrySetResult();
                _news = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }

        lines?.Complete();
        return text.ToString();
    }
}
