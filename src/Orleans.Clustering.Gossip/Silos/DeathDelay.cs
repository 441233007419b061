namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives an unresponsive silo time to answer before it is reported. Time counts only while this silo runs and reaches a majority of the voters, because
/// otherwise the fault may be its own.
/// </summary>
/// <param name="isSilent">Whether there is still a reason to report the other silo.</param>
/// <param name="hasMajority">Checks for a majority, within a timeout.</param>
/// <param name="clock">The clock.</param>
internal sealed class DeathDelay(Func<bool> isSilent, Func<TimeSpan, CancellationToken, Task<bool>> hasMajority, TimeProvider clock)
{
    /// <summary>The time between two checks, and the timeout of each. A pause of this process counts as one step, however long it is.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The number of failed checks after which the silo is left to Orleans' probes. One or two can fail because the silent silo was the coordinator. More
    /// mean a partition, after which gossip can take a minute to find all living members again.
    /// </summary>
    private const int MaxFailures = 3;

    /// <summary>
    /// Waits, and returns whether to report the silo. The last check has just succeeded then. Without a majority, Orleans would hold a report until it can
    /// write the table again, and then declare a living silo dead.
    /// </summary>
    public async Task<bool> WaitAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        var (start, least) = (clock.GetTimestamp(), time);
        for (var failures = 0; failures < MaxFailures && isSilent();)
        {
            var step = time > TimeSpan.Zero && time < Step ? time : Step;
            var next = Task.Delay(step, clock, cancellationToken);
            if (!await hasMajority(Step, cancellationToken).ConfigureAwait(false))
            {
                failures++;
            }
            else if (time <= TimeSpan.Zero)
            {
                while (clock.GetElapsedTime(start) < least)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(1), clock, cancellationToken).ConfigureAwait(false); // timers can fire a moment early
                }

                return isSilent();
            }
            else
            {
                time -= step;
            }

            await next.ConfigureAwait(false);
        }

        return false;
    }
}
