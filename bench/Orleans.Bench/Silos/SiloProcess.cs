using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Orleans.Bench.Silos;

/// <summary>A silo in its own process.</summary>
internal sealed class SiloProcess : IAsyncDisposable
{
    /// <summary>The time for an answer. The first one comes when the silo has started. The limit only keeps a caller from hanging.</summary>
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromSeconds(150);

    /// <summary>The time for the process to end: a little more than it gives itself.</summary>
    private static readonly TimeSpan ExitPatience = TimeSpan.FromSeconds(25);

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    private readonly Process _process;
    private readonly Task _reading;
    private readonly StringBuilder _log = new();
    private readonly ConcurrentDictionary<int, TaskCompletionSource<Answer>> _asked = new();
    private int _lastNumber;
    private volatile bool _hasEnded;

    private SiloProcess(SiloSettings settings, Process process)
    {
        (Settings, _process) = (settings, process);
        _reading = Task.WhenAll(Task.Run(ReadAsync), Task.Run(ReadLogAsync));
    }

    public SiloSettings Settings { get; }

    public int ProcessId => _process.Id;

    /// <summary>Gets the log of the silo, with warnings and errors.</summary>
    public string Log
    {
        get
        {
            lock (_log)
            {
                return _log.ToString();
            }
        }
    }

    /// <summary>Starts a silo with this program.</summary>
    public static SiloProcess Start(SiloSettings settings)
    {
        string[] command = ["dotnet", "exec", typeof(SiloProcess).Assembly.Location, SiloSettings.Argument, JsonSerializer.Serialize(settings)];
        command = settings.Network is { } network ? ["ip", "netns", "exec", network, .. command] : command;
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        return new SiloProcess(settings, Process.Start(start)!);
    }

    /// <summary>Sends a command, and returns its result.</summary>
    /// <exception cref="InvalidOperationException">The command failed, with its error as the message, or the process has ended.</exception>
    public async Task<T> AskAsync<T>(string verb, CancellationToken cancellationToken, string word = "")
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var waiter = _asked[number] = new TaskCompletionSource<Answer>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_hasEnded)
        {
            throw Ended();
        }

        var line = JsonSerializer.Serialize(new Command(number, verb, word));
        lock (_asked)
        {
            _process.StandardInput.WriteLine(line);
            _process.StandardInput.Flush();
        }

        var answer = await waiter.Task.WaitAsync(AnswerPatience, cancellationToken);
        return answer switch
        {
            { Error: { } error } => throw new InvalidOperationException(error),
            { Result: { } result } => result.Deserialize<T>()!,
            _ => default!, // a null result is left out
        };
    }

    public Task<SiloReport> ReportAsync(CancellationToken cancellationToken) => AskAsync<SiloReport>(Verb.Report, cancellationToken);

    /// <summary>Waits until the report of the silo meets a condition, or until the token is cancelled.</summary>
    public async Task<SiloReport> WhenAsync(Predicate<SiloReport> condition, CancellationToken cancellationToken)
    {
        while (true)
        {
            var report = await ReportAsync(cancellationToken);
            if (condition(report))
            {
                return report;
            }

            await Task.Delay(LookAgain, cancellationToken);
        }
    }

    /// <summary>Waits until the silo sees another one as dead, or until the token is cancelled. Returns the time when it did.</summary>
    public async Task<DateTimeOffset> WhenDeadAsync(string silo, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (await AskAsync<DateTimeOffset?>(Verb.Death, cancellationToken, silo) is { } time)
            {
                return time;
            }

            await Task.Delay(LookAgain, cancellationToken);
        }
    }

    /// <summary>Kills the process at once, with SIGKILL or its nearest equivalent.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>Sends a signal, such as STOP, which pauses the process, and CONT, which ends the pause.</summary>
    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("kill", ["-" + signal, _process.Id.ToString(CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Ends the process in order, and by force if that does not help.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync().WaitAsync(ExitPatience);
        }
        catch (Exception e) when (e is TimeoutException or IOException)
        {
            await KillAsync();
        }

        await _reading;
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } text)
        {
            try
            {
                var answer = JsonSerializer.Deserialize<Answer>(text)!;
                if (_asked.TryRemove(answer.Number, out var waiter))
                {
                    waiter.TrySetResult(answer);
                }
            }
            catch (JsonException)
            {
                break; // the process was killed while it wrote this line
            }
        }

        _hasEnded = true;
        foreach (var waiter in _asked.Values)
        {
            waiter.TrySetException(Ended());
        }
    }

    private async Task ReadLogAsync()
    {
        while (await _process.StandardError.ReadLineAsync() is { } text)
        {
            lock (_log)
            {
                _log.AppendLine(text);
            }
        }
    }

    private InvalidOperationException Ended() => new($"The process of {Settings.Name} has ended. {Log}");
}
