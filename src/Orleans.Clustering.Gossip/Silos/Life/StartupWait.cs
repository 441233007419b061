using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Logs a warning while a silo waits for something, so that it does not look hung. Dispose it when the wait ends.</summary>
internal sealed partial class StartupWait : IDisposable
{
    /// <summary>The next step while no read has ended with a better explanation.</summary>
    public const string VotersAdvice = "A majority of the voters must be running. Start the other silos, or run `gossip table status`.";

    /// <summary>Longer than any wait of an ordinary startup.</summary>
    private static readonly TimeSpan FirstWarning = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Repeat = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _ended = new();

    /// <summary>Begins a wait.</summary>
    /// <param name="logger">The logger of the class that waits.</param>
    /// <param name="subject">What the silo waits for.</param>
    /// <param name="explain">Gets the present cause and the next step.</param>
    /// <param name="time">The clock. The default is the real one, because a test's clock in the host may stand still.</param>
    public StartupWait(ILogger logger, string subject, Func<string> explain, TimeProvider? time = null) =>
        _ = WarnAsync(logger, subject, explain, time ?? TimeProvider.System);

    /// <summary>Only cancels, because the source has no timer.</summary>
    public void Dispose() => _ended.Cancel();

    private async Task WarnAsync(ILogger logger, string subject, Func<string> explain, TimeProvider time)
    {
        await Task.Delay(FirstWarning, time, _ended.Token).ConfigureAwait(false);
        for (var waited = FirstWarning; !_ended.IsCancellationRequested; waited += Repeat)
        {
            var pause = Task.Delay(Repeat, time, _ended.Token);
            LogWaiting(logger, (int)waited.TotalSeconds, subject, explain());
            await pause.ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 106, Level = LogLevel.Warning, Message = "This silo has been waiting {Seconds} s for {Subject}. {Reason}")]
    private static partial void LogWaiting(ILogger logger, int seconds, string subject, string reason);
}
