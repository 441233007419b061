using Gossip;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Logs a warning while a silo waits for something, so that it does not look hung. Dispose it when the wait ends.</summary>
internal sealed partial class StartupWaitLogger : IDisposable
{
    /// <summary>The next step while no read has ended with a better explanation.</summary>
    public const string VotersAdvice = "A majority of the voters must be running. Start the other silos, or run `gossip table status`.";

    private const string SameReason = "The cause is the same as in the previous warning.";

    /// <summary>Longer than any wait of an ordinary startup.</summary>
    private static readonly TimeSpan FirstWarning = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Repeat = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _ended = new();

    /// <summary>Begins a wait.</summary>
    /// <param name="logger">The logger of the class that waits.</param>
    /// <param name="subject">What the silo waits for.</param>
    /// <param name="explain">Gets the present cause and the next step, or null while another wait reports them.</param>
    /// <param name="time">The clock. The default is the real one, because a test's clock in the host may stand still.</param>
    public StartupWaitLogger(ILogger logger, string subject, Func<string?> explain, TimeProvider? time = null) =>
        _ = WarnAsync(logger, subject, explain, time ?? TimeProvider.System);

    /// <summary>
    /// Shortens the error of a wait's last attempt to its first sentence, for use as an inner exception. The outer one has the advice, and Orleans and the
    /// host print both several times.
    /// </summary>
    public static Exception? AsCause(GossipException? error) => error switch
    {
        TableUnavailableException table => new TableUnavailableException(FirstSentence(table.Message), table.MayHaveHappened),
        CoordinationUnavailableException store => new CoordinationUnavailableException(FirstSentence(store.Message), store.MayHaveHappened),
        _ => error,
    };

    /// <summary>Only cancels, because the source has no timer.</summary>
    public void Dispose() => _ended.Cancel();

    private static string FirstSentence(string text) => text.IndexOf(". ", StringComparison.Ordinal) is > 0 and var end ? text[..(end + 1)] : text;

    private async Task WarnAsync(ILogger logger, string subject, Func<string?> explain, TimeProvider time)
    {
        string? logged = null;
        await Task.Delay(FirstWarning, time, _ended.Token).ConfigureAwait(false);
        for (var waited = FirstWarning; !_ended.IsCancellationRequested; waited += Repeat)
        {
            var pause = Task.Delay(Repeat, time, _ended.Token);
            if (explain() is { } reason)
            {
                LogWaiting(logger, (int)waited.TotalSeconds, subject, reason == logged ? SameReason : reason);
                logged = reason;
            }

            await pause.ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 106, Level = LogLevel.Warning, Message = "This silo has been waiting {Seconds} s for {Subject}. {Reason}")]
    private static partial void LogWaiting(ILogger logger, int seconds, string subject, string reason);
}
