using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Logs the failed calls of a grain storage. Orleans does so for ordinary state, but a <c>JournaledGrain</c> repeats its call silently and for ever.
/// </summary>
internal sealed partial class StorageFailures(string storage, TimeProvider time, ILogger logger)
{
    /// <summary>The most grains that are named in one <see cref="Period"/>. A full store fails the writes of all grains.</summary>
    public const int MaxGrains = 100;

    /// <summary>The time in which a grain is named once.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly HashSet<GrainId> _named = [];
    private long _periodStart = time.GetTimestamp();

    public void Report(string call, string state, GrainId grain, Exception error, bool isJournal = false)
    {
        lock (_named)
        {
            if (time.GetElapsedTime(_periodStart) >= Period)
            {
                _periodStart = time.GetTimestamp();
                _named.Clear();
            }

            if (_named.Count >= MaxGrains || !_named.Add(grain))
            {
                return;
            }
        }

        Failed(logger, storage, call, state, grain, isJournal ? $"{error.Message} A JournaledGrain waits until this call succeeds." : error.Message);
    }

    [LoggerMessage(EventId = 20, Level = LogLevel.Error, Message = "The storage '{Storage}' could not {Call} the state '{State}' of grain {Grain}. {Reason}")]
    private static partial void Failed(ILogger logger, string storage, string call, string state, GrainId grain, string reason);
}
