using System.Globalization;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Copies all reminders between a database and the silos' store. <see cref="PlanAsync"/> finds what would change, <see cref="ToString"/> says it, and
/// <see cref="RunAsync"/> does it. The source never changes. A target that a silo uses only gets the reminders that it lacks.
/// </summary>
public sealed partial class GossipReminderCopy
{
    private const int WritesAtOnce = 16;

    private readonly IServiceProvider _services;
    private readonly ReminderCopyPlan _changes;
    private readonly IReminderTable _target;

    private GossipReminderCopy(IServiceProvider services, ReminderCopyPlan changes, IReminderTable target)
    {
        _services = services;
        _changes = changes;
        _target = target;
    }

    /// <summary>The source.</summary>
    public ReminderHome From { get; private init; }

    /// <summary>The target.</summary>
    public ReminderHome To { get; private init; }

    /// <summary>The number of reminders in the source.</summary>
    public int Count { get; private init; }

    /// <summary>The number of reminders that the target lacks.</summary>
    public int ToAdd => _changes.Added.Count;

    /// <summary>The number of reminders in the target that get the times of the source.</summary>
    public int ToReplace => _changes.Replaced.Count;

    /// <summary>The number of reminders that the target loses, because the source lacks them.</summary>
    public int ToRemove => _changes.Removed.Count;

    /// <summary>Whether a running silo uses the target, or cannot be asked. Nothing in the target is then replaced or removed.</summary>
    public bool IsTargetInUse { get; private init; }

    /// <summary>Compares the reminders of both places, and changes nothing.</summary>
    /// <param name="services">The services of an active silo that has the store, and the database's reminder provider.</param>
    /// <param name="from">The source.</param>
    /// <param name="to">The target.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The plan.</returns>
    /// <exception cref="ArgumentException">The source and the target are not the two places.</exception>
    /// <exception cref="GossipClusteringException">The source is empty while the target is not, or the silo lacks one of them.</exception>
    public static async Task<GossipReminderCopy> PlanAsync(
        IServiceProvider services, ReminderHome from, ReminderHome to, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (from == to || !Enum.IsDefined(from) || !Enum.IsDefined(to))
        {
            throw new ArgumentException($"Reminders cannot be copied from {from} to {to}. Name Database and GossipStore, in either order.", nameof(to));
        }

        var tables = services.GetService<ReminderTables>()
            ?? throw new GossipClusteringException("Reminders can be copied only on a silo that calls AddGossip() or UseGossipClustering().");
        var source = await tables.OpenAsync(from, cancellationToken).ConfigureAwait(false);
        var target = await tables.OpenAsync(to, cancellationToken).ConfigureAwait(false);
        var reminders = await ReadAllAsync(source, cancellationToken).ConfigureAwait(false);
        var existing = await ReadAllAsync(target, cancellationToken).ConfigureAwait(false);
        if (reminders.Count == 0 && existing.Count > 0)
        {
            throw new GossipClusteringException(string.Create(
                CultureInfo.InvariantCulture,
                $"The source {from} has no reminders, but the target {to} has {existing.Count}, so nothing is copied. Check the direction and the ServiceId."));
        }

        var isTargetInUse = tables.IsInUse(to);
        return new(services, ReminderCopyPlan.Between(reminders, existing, isTargetInUse), target)
        {
            From = from,
            To = to,
            Count = reminders.Count,
            IsTargetInUse = isTargetInUse,
        };
    }

    /// <summary>Logs the plan, changes the target, and compares both places again. After a failure, it is safe to plan and run again.</summary>
    /// <param name="mayRemove">The number of reminders that the target may lose. A person should confirm <see cref="ToRemove"/>.</param>
    /// <param name="cancellationToken">Stops the copy half done.</param>
    /// <returns>A task that completes when the target has all reminders of the source.</returns>
    /// <exception cref="GossipClusteringException">The plan removes more than allowed, or reminders have changed since it was made.</exception>
    public async Task RunAsync(int mayRemove = 0, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(mayRemove);
        if (ToRemove > mayRemove)
        {
            throw new GossipClusteringException(string.Create(
                CultureInfo.InvariantCulture,
                $"Nothing is copied, because the target {To} would lose {ToRemove} reminders that the source {From} lacks. "
                + $"Check the direction. If grains have removed them since an earlier copy, pass that number as {nameof(mayRemove)}."));
        }

        var current = await PlanAsync(_services, From, To, cancellationToken).ConfigureAwait(false);
        if (!current._changes.AreAmong(_changes))
        {
            throw ChangedMeanwhile("since the plan was made, so nothing is copied");
        }

        var logger = _services.GetRequiredService<SafeLogger<GossipReminderCopy>>();
        LogBegins(logger, current);
        await current.ApplyAsync(cancellationToken).ConfigureAwait(false);

        var rest = await PlanAsync(_services, From, To, cancellationToken).ConfigureAwait(false);
        if (rest._changes.Count > 0)
        {
            throw ChangedMeanwhile("during the copy, so it is incomplete");
        }

        LogDone(logger, To, rest.Count, From);
    }

    /// <summary>Says what <see cref="RunAsync"/> would do.</summary>
    /// <returns>The source, the target and the numbers of changes.</returns>
    public override string ToString()
    {
        var plan = string.Create(
            CultureInfo.InvariantCulture, $"Copy {Count} reminders from {From} to {To}: add {ToAdd}, replace {ToReplace} and remove {ToRemove} there.");
        const string InUse = "A silo is using the target, or could not be checked, so no reminder is removed from the target. "
            + "Reminders that grains have removed there can come back.";
        return IsTargetInUse ? $"{plan} {InUse}" : plan;
    }

    private static async Task<IList<ReminderEntry>> ReadAllAsync(IReminderTable table, CancellationToken cancellationToken)
    {
        if (table is GossipReminderTable own)
        {
            return await own.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        }

        var wholeRing = await table.ReadRows(0, 0, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        return wholeRing.Reminders;
    }

    private static GossipClusteringException ChangedMeanwhile(string when) =>
        new($"Reminders have changed {when}. Prevent grains from registering and removing reminders, then plan and run the copy again.");

    private async Task ApplyAsync(CancellationToken cancellationToken)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = WritesAtOnce, CancellationToken = cancellationToken };
        var written = _changes.Added.Concat(_changes.Replaced).Select(WithoutEtag);
        await Parallel.ForEachAsync(written, options, (reminder, token) => new(_target.UpsertRow(reminder, token))).ConfigureAwait(false);
        await Parallel.ForEachAsync(_changes.Removed, options, (old, token) => new(_target.RemoveRow(old.GrainId, old.ReminderName, old.ETag!, token)))
            .ConfigureAwait(false);
    }

    /// <summary>Some providers would take the source's etag for a condition.</summary>
    private static ReminderEntry WithoutEtag(ReminderEntry reminder) => new()
    {
        GrainId = reminder.GrainId,
        ReminderName = reminder.ReminderName,
        StartAt = reminder.StartAt,
        Period = reminder.Period,
    };

    [LoggerMessage(EventId = 73, Level = LogLevel.Information, Message = "Copying reminders. {Plan}")]
    private static partial void LogBegins(ILogger logger, GossipReminderCopy plan);

    [LoggerMessage(EventId = 74, Level = LogLevel.Information, Message = "{Target} now has all {Count} reminders of {Source}.")]
    private static partial void LogDone(ILogger logger, ReminderHome target, int count, ReminderHome source);
}
