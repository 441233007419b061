using System.Runtime.CompilerServices;
using Gossip.PaxosHost;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// Runs the watches of one node. A notification only names a new version. The node then reads one <see cref="ChangeSummary"/> for all its watches, and wakes
/// those that it concerns. Each answer comes from an ordinary read, so a watch survives the loss of a majority, a change of coordinator, and the replacement
/// of the register.
/// </summary>
/// <param name="register">The lock store.</param>
/// <param name="reads">Reads it.</param>
/// <param name="locks">Keeps the lease through which the node is notified.</param>
/// <param name="versions">The highest version that this node knows. It ends when the register's pump has ended.</param>
internal sealed class NodeWatches(RegisterHost register, NodeReads reads, NodeLocks locks, ObservableValue<long> versions)
{
    /// <summary>Up to this number, all watches read at once. That costs about as much as a summary, and saves its round trip.</summary>
    public const int FewWatches = 4;

    private readonly WatchSet _watches = new();

    /// <summary>The incarnation of the register that this node uses, boxed so that watches can read it atomically.</summary>
    private volatile StrongBox<Guid> _incarnation = new(Guid.Empty);

    private WatchAnnouncer Announcer => field ??= new(register, _watches);

    /// <summary>Whether the node can still read. After that, reads fail at once, and watches that retried would occupy all threads.</summary>
    private bool IsRunning => !register.Pump.Ended.IsCompleted;

    /// <summary>Runs <see cref="ICoordination.WatchAsync"/> until the node stops.</summary>
    public async IAsyncEnumerable<StoreQueryResult> WatchAsync(Func<StoreQuery> ask, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var first = ask();
        var name = new WatchedName(StoreQuery.ToSendable(first.Key), IsLock: first.Kind == ReadKind.Holder);
        var signal = _watches.Add(name);
        register.Pump.Post((_, _) => Announcer.OnStarted(name));
        locks.UpdateWatchCount(isStarting: true);
        try
        {
            while (await ReadUntilAnsweredAsync(ask, cancellationToken).ConfigureAwait(false) is { } answer)
            {
                var seen = new StoreQueryResult(answer.Version, answer.Clock, answer.Register);
                yield return answer;
                answer = seen; // a sleeping watch must not keep its last values alive

                // The log keeps only recent changes. Without this empty answer, a watch that has slept for long would report a gap.
                var notification = await WaitForNotificationAsync(signal, seen, cancellationToken).ConfigureAwait(false);
                if (first.Kind == ReadKind.Changes && notification.Register == seen.Register && notification.QuietUntil > seen.Version)
                {
                    yield return seen with { Version = notification.QuietUntil };
                }
            }
        }
        finally
        {
            locks.UpdateWatchCount(isStarting: false);
            _watches.Remove(name, signal);
        }
    }

    /// <summary>Wakes the watches that each new version concerns, until the node stops.</summary>
    public async Task DispatchAsync()
    {
        var done = Dispatched.Nothing;
        var known = done.Version;
        while (IsRunning && versions.Read(out var latest, out var next))
        {
            if (latest < known)
            {
                done = Dispatched.Nothing; // the versions have started over
            }

            known = latest;
            if (done.Register == _incarnation.Value && latest <= done.Version)
            {
                await Strand.ResumeCall(next, CancellationToken.None).ConfigureAwait(false);
            }
            else
            {
                done = await DispatchAsync(done, latest).ConfigureAwait(false);
            }
        }

        _watches.WakeAll(WatchNotification.Anything);
    }

    /// <summary>Lets this node's watches see its own write without waiting for a notification. Thread-safe.</summary>
    public void OnWritten(CoordinationChange write, long version)
    {
        var prefixes = _watches.Names.Prefixes;
        if (!prefixes.IsEmpty && KeysOf(write).Any(key => prefixes.PrefixesOf(key).Any()))
        {
            versions.Advance(version);
        }
    }

    /// <summary>Called on the pump after each batch.</summary>
    public void OnBatch(Guid incarnation)
    {
        if (incarnation != _incarnation.Value)
        {
            _incarnation = new StrongBox<Guid>(incarnation);
            versions.Publish(-1); // versions of different registers cannot be compared
        }

        Announcer.Announce();
    }

    private static IEnumerable<string> KeysOf(CoordinationChange write) => write switch
    {
        WriteStore store => store.Edits.Select(static edit => edit.Key),
        AppendToQueues append => append.Values.Select(static value => value.Queue),
        _ => [],
    };

    private async ValueTask<Dispatched> DispatchAsync(Dispatched done, long latest)
    {
        var incarnation = _incarnation.Value;
        var canSummarize = _watches.Count > FewWatches && done.Register == incarnation && done.Version > 0;
        var answer = canSummarize
            ? await TryReadAsync(new StoreQuery(ReadKind.Summary) { Number = done.Version, Register = incarnation }, default).ConfigureAwait(false)
            : null;
        if (answer is { Summary: { } summary })
        {
            _watches.Wake(summary, new WatchNotification(incarnation, done.Version, answer.Version));
            return new Dispatched(incarnation, answer.Version);
        }

        _watches.WakeAll(new WatchNotification(incarnation, QuietUntil: 0, latest));
        return new Dispatched(incarnation, latest);
    }

    /// <summary>Returns at once if the answer is not from the node's register, or the node has stopped.</summary>
    private async ValueTask<WatchNotification> WaitForNotificationAsync(WatchSignal signal, StoreQueryResult seen, CancellationToken cancellationToken)
    {
        while (IsRunning && seen.Register == _incarnation.Value)
        {
            var notification = await signal.TakeAsync(cancellationToken).ConfigureAwait(false);
            if (notification.Register != seen.Register || notification.Version > seen.Version)
            {
                return notification;
            }
        }

        return WatchNotification.Anything;
    }

    /// <summary>Returns null if the node has stopped.</summary>
    private async ValueTask<StoreQueryResult?> ReadUntilAnsweredAsync(Func<StoreQuery> ask, CancellationToken cancellationToken)
    {
        while (IsRunning)
        {
            if (await TryReadAsync(ask(), cancellationToken).ConfigureAwait(false) is { } answer)
            {
                return answer;
            }
        }

        return null;
    }

    /// <summary>Returns null if the voters do not answer.</summary>
    private async ValueTask<StoreQueryResult?> TryReadAsync(StoreQuery question, CancellationToken cancellationToken)
    {
        try
        {
            var latest = versions.Current;
            var answer = await reads.ReadAllAsync(question, cancellationToken).ConfigureAwait(false);

            // The voters have a lower version than expected if the stored data was lost and created again. A higher version is not published, because
            // two watches would then keep waking each other while other keys are written.
            versions.PublishIf(answer.Version, (current, read) => current == latest && read < latest);
            return answer;
        }
        catch (Exception e) when (e is CoordinationUnavailableException or GossipStateException)
        {
            return null;
        }
    }

    /// <summary>The version up to which the watches have been told of all that concerns them.</summary>
    private sealed record Dispatched(Guid Register, long Version)
    {
        public static Dispatched Nothing { get; } = new(Guid.Empty, Version: -1);
    }
}
