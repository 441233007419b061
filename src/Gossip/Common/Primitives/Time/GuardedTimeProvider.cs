namespace Gossip.Primitives;

/// <summary>
/// A node's clock, whose timers pass their exceptions to the node's <see cref="BackgroundExceptionHandler"/>. Each part of a node gets this clock, so no timer
/// needs a guard of its own. A <see cref="Primitives.Scheduler"/> and a <see cref="OrderedWorkQueue"/> find the guard here too.
/// </summary>
internal sealed class GuardedTimeProvider(TimeProvider inner, BackgroundExceptionHandler guard) : TimeProvider
{
    public BackgroundExceptionHandler Guard => guard;

    /// <summary>Kept here, because each connection asks for it.</summary>
    public Scheduler Scheduler => field ??= Scheduler.Guarded(inner, guard);

    public override long TimestampFrequency { get; } = inner.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => inner.LocalTimeZone;

    private TimeProvider Inner => inner;

    /// <summary>Gets the clock without its guard. Frequent timeouts of tasks use it: they cannot throw, and .NET allocates less for the system clock.</summary>
    public static TimeProvider Unwrap(TimeProvider time) => time is GuardedTimeProvider guarded ? guarded.Inner : time;

    public static bool IsSystem(TimeProvider time) => ReferenceEquals(Unwrap(time), System);

    public override DateTimeOffset GetUtcNow() => inner.GetUtcNow();

#pragma warning disable RS0030 // the frequency is passed on too
    public override long GetTimestamp() => inner.GetTimestamp();
#pragma warning restore RS0030

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => state is Task
        ? inner.CreateTimer(callback, state, dueTime, period) // the timer of a delay or a timeout only completes its task
        : inner.CreateTimer(static call => ((TimerCall)call!).Run(), new TimerCall(callback, state, guard), dueTime, period);

    private sealed class TimerCall(TimerCallback callback, object? state, BackgroundExceptionHandler guard)
    {
        public void Run()
        {
            try
            {
                callback(state);
            }
            catch (AggregateException e) when (state is CancellationTokenSource)
            {
                guard.OnCallbackFailed(e);
            }
            catch (Exception e)
            {
                guard.OnStepFailed(e);
            }
        }
    }
}
