using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Gossip.SiloProgram.Table;
using Gossip.Tests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A silo of a <see cref="ProcessCluster"/>.</summary>
internal sealed class SiloProcess
{
    /// <summary>The first answer comes when the silo has started. The limit only keeps a test from hanging.</summary>
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromSeconds(150);

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<int, TaskCompletionSource<Answer>> _asked = new();
    private readonly Task _ended;
    private int _lastNumber;

    public SiloProcess(SiloSettings settings)
    {
        Settings = settings;
        var start = new ProcessStartInfo("dotnet", [BuiltProgram.OfSilos, TableProtocol.Application, JsonSerializer.Serialize(settings)]);
        Process = TestProcess.Start(start, OnLine, new ProcessLog(settings.Name));
        _ended = Process.WaitForExitAsync(Timeout.InfiniteTimeSpan);
    }

    public SiloSettings Settings { get; }

    public TestProcess Process { get; }

    /// <exception cref="InvalidOperationException">The silo has answered with an error, which is the message. Or its process has ended.</exception>
    public async Task<T> AskAsync<T>(Verb verb, CancellationToken cancellationToken, string word = "")
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var answer = _asked[number] = new TaskCompletionSource<Answer>(TaskCreationOptions.RunContinuationsAsynchronously);
        await Process.WriteLineAsync(JsonSerializer.Serialize(new Question(number, verb, word)));
        await Task.WhenAny(answer.Task, _ended).WaitAsync(AnswerPatience, cancellationToken);
        if (!answer.Task.IsCompleted)
        {
            throw new InvalidOperationException($"The process of {Settings.Name} has ended. {Process.Output}");
        }

        return await answer.Task switch
        {
            { Error: { } error } => throw new InvalidOperationException(error),
            { Result: { } result } => result.Deserialize<T>()!,
            _ => default!,
        };
    }

    public Task<SiloReport> ReportAsync(CancellationToken cancellationToken) => AskAsync<SiloReport>(Verb.Report, cancellationToken);

    /// <summary>Waits until the report of the silo meets a condition, or until the token is cancelled.</summary>
    public async Task WhenAsync(Predicate<SiloReport> condition, CancellationToken cancellationToken)
    {
        while (!condition(await ReportAsync(cancellationToken)))
        {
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

    public Task KillAsync()
    {
        Process.Kill();
        return _ended;
    }

    private void OnLine(string line)
    {
        if (!line.StartsWith(TableProtocol.AnswerPrefix, StringComparison.Ordinal))
        {
            return;
        }

        try
        {
            var answer = JsonSerializer.Deserialize<Answer>(line[TableProtocol.AnswerPrefix.Length..])!;
            _asked[answer.Number].SetResult(answer);
        }
        catch (JsonException)
        {
            // The process was killed while it wrote this line.
        }
    }
}
