using Cronos;

namespace Gossip.Schedules;

/// <summary>Decides which occurrence of a schedule comes next. It has no clock of its own.</summary>
internal sealed class OccurrenceCalculator(CronExpression expression, TimeZoneInfo zone, MissedOccurrences rule)
{
    private const int FieldsWithSeconds = 6;

    /// <summary>How late an occurrence may start with <see cref="MissedOccurrences.Skip"/>. It covers a failover, which takes up to 12 s.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);

    /// <summary>The expression in its normal form, and the time zone.</summary>
    public string Text => $"{expression} {zone.Id}";

    /// <summary>Gets the record of a schedule that begins at a time. Unlike an occurrence, it is never a whole second.</summary>
    public static DateTimeOffset Beginning(DateTimeOffset time) => IsWholeSecond(time) ? time.AddTicks(1) : time;

    /// <exception cref="ArgumentException">The expression is invalid or never due, or the rule is unknown.</exception>
    public static OccurrenceCalculator Parse(string cron, ScheduleOptions options, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(cron);
        ArgumentNullException.ThrowIfNull(options.TimeZone, nameof(options));
        try
        {
            var hasSeconds = cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length == FieldsWithSeconds;
            var expression = CronExpression.Parse(cron, hasSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
            if (expression.GetNextOccurrence(now, options.TimeZone) is null)
            {
                throw new ArgumentException($"'{cron}' is never due.", nameof(cron));
            }

            if (!Enum.IsDefined(options.Missed))
            {
                throw new ArgumentException($"{options.Missed} is not a valid rule for missed occurrences.", nameof(options));
            }

            return new OccurrenceCalculator(expression, options.TimeZone, options.Missed);
        }
        catch (CronFormatException e)
        {
            throw new ArgumentException(
                $"'{cron}' is not a valid cron expression. For example, '0 3 * * *' means 03:00 each day. {e.Message}", nameof(cron), e);
        }
    }

    /// <summary>Finds the occurrence to start after the last one, which may lie in the past, and the number of those that the rule skips.</summary>
    public (DateTimeOffset Time, int Skipped) Next(DateTimeOffset last, DateTimeOffset now)
    {
        var next = After(last);
        var skipped = 0;
        while (IsSkipped(next, now))
        {
            next = After(next);
            skipped++;
        }

        return (next, skipped);
    }

    /// <summary>Whether a record is the occurrence of another expression. A record of 0.3 lacks its expression, so only this reveals a change.</summary>
    public bool IsForeign(DateTimeOffset last) => IsWholeSecond(last) && After(last.AddSeconds(-1)) != last;

    private static bool IsWholeSecond(DateTimeOffset time) => time.Ticks % TimeSpan.TicksPerSecond == 0;

    private bool IsSkipped(DateTimeOffset occurrence, DateTimeOffset now) => rule switch
    {
        MissedOccurrences.RunAll => false,
        MissedOccurrences.Skip => After(occurrence) <= now || now - occurrence >= MaxDelay,
        _ => After(occurrence) <= now,
    };

    private DateTimeOffset After(DateTimeOffset time) => expression.GetNextOccurrence(time, zone) ?? throw new InvalidOperationException(
        $"The schedule '{expression}' has no occurrence after {time:O}.");
}
