using System.Globalization;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Node;

/// <summary>
/// Lets the numbered instances of a set (<c>app-0</c>, <c>app-1</c>) stop from the highest number down. Stopping voters pass their votes to those that still
/// run, so the votes end on the lowest numbers, which a StatefulSet of any size starts again.
/// </summary>
internal static class OrderedShutdown
{
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan SignalTime = TimeSpan.FromSeconds(1.5);

    /// <summary>Gets the time in which the others get a signal that was sent to all, and gossip it.</summary>
    public static TimeSpan GetSignalTime(TimeSpan stopTimeout) => TimeSpan.Min(SignalTime, stopTimeout.DividedBy(4));

    /// <summary>
    /// Waits while a higher instance stops, unless a lower one stays. Returns false if that lasts until the deadline. This node then stays a voter.
    /// </summary>
    public static async Task<bool> WaitForTurnAsync(INodeContext node, TimeSpan stopTimeout, CancellationToken deadline)
    {
        var listensUntil = node.TimeProvider.GetInstant() + GetSignalTime(stopTimeout);
        if (Split(node.View.Local.Name) is not { } own)
        {
            return true;
        }

        while (Find(isHigher: true).Any(higher => MayStop(higher) && !ClusterShutdownGuard.IsDone(higher)) && Find(isHigher: false).All(MayStop))
        {
            if (deadline.IsCancellationRequested)
            {
                return false;
            }

            await Task.Delay(Pause, node.TimeProvider, deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;

        IEnumerable<ClusterMember> Find(bool isHigher) =>
            node.View.Present.Where(member => !member.IsLocal && NumberInOwnSet(member) is { } number && isHigher == (number > own.Number));

        int? NumberInOwnSet(ClusterMember member) => Split(member.Name) is { } other && other.Set == own.Set ? other.Number : null;

        bool MayStop(ClusterMember member) => node.TimeProvider.GetInstant() < listensUntil || SiloMetadata.IsStopping(member);
    }

    private static (string Set, int Number)? Split(string name) =>
        name.LastIndexOf('-') is > 0 and var dash && int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? (name[..dash], number)
            : null;
}
