using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>A cluster has not reached a state in time, or cannot reach it.</summary>
internal class TroubleException(string trouble) : Exception(trouble);

/// <summary>A fault has taken the majority of the voters for good.</summary>
internal sealed class LostMajorityException(string trouble) : TroubleException(trouble);

/// <summary>Waits until a cluster works. A wait that fails throws a <see cref="TroubleException"/>.</summary>
internal static class Recovery
{
    private const int UsualVoters = 3;

    /// <summary>Outlasts the longest wait of Orleans: a client can shun a gateway for two periods of a minute.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(180);

    /// <summary>Outlasts two timeouts of a message.</summary>
    private static readonly TimeSpan MessagePatience = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>Waits until all processes have started, and each silo lists just the running silos.</summary>
    public static Task WaitForViewsAsync(TwinCluster cluster) => WaitAsync(() => ViewTroubles(cluster).FirstOrDefault());

    /// <summary>Waits until the other silos have declared an ended silo dead. Returns how long that took.</summary>
    public static async Task<TimeSpan> WaitForDeathAsync(TwinCluster cluster)
    {
        var start = Protocol.Now;
        await WaitAsync(() => ViewTroubles(cluster).FirstOrDefault());
        return Protocol.Now - start;
    }

    /// <summary>Also waits for the voters, and until each silo and client has called its grains after some time.</summary>
    public static Task WaitForCallsAsync(TwinCluster cluster, TimeSpan after) =>
        WaitAsync(() => ViewTroubles(cluster).Concat(VoterTroubles(cluster)).Concat(CallTroubles(cluster, after)).FirstOrDefault());

    /// <summary>Waits as <see cref="WaitForCallsAsync"/> does, for a cluster that may lack a voter.</summary>
    public static Task WaitForGrainsAsync(TwinCluster cluster, TimeSpan after) =>
        WaitAsync(() => ViewTroubles(cluster).Concat(CallTroubles(cluster, after)).FirstOrDefault());

    /// <summary>Waits until each silo and client has sent a message to all silos after some time.</summary>
    public static Task WaitForMessagesAsync(TwinCluster cluster, TimeSpan after) =>
        WaitAsync(() => MessageTroubles(cluster, after).FirstOrDefault(), MessagePatience);

    /// <summary>Waits until a function names no trouble.</summary>
    public static async Task WaitAsync(Func<string?> findTrouble, TimeSpan? patience = null)
    {
        var deadline = Protocol.Now + (patience ?? Patience);
        while (findTrouble() is { } trouble)
        {
            if (Protocol.Now > deadline)
            {
                throw new TroubleException(trouble);
            }

            await Task.Delay(PollPeriod, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>A healthy process that has ended counts as lost. The others must heal without it.</summary>
    public static List<AppProcess> Running(IEnumerable<AppProcess> processes) => [.. processes.Where(static process => !process.Process.HasExited)];

    private static IEnumerable<string> ViewTroubles(TwinCluster cluster)
    {
        var silos = Running(cluster.Silos);
        if (silos.Count == 0)
        {
            throw new TroubleException("all silos have ended");
        }

        foreach (var process in Running(cluster.Processes).Where(static process => process.Status is null))
        {
            yield return $"{process} has not started";
        }

        var views = silos.Select(static silo => silo.View).OfType<SiloView>().ToList();
        var addresses = views.Select(static view => view.Address).ToHashSet();
        foreach (var view in views.Where(view => !addresses.SetEquals(view.Active) || view.Changing.Length > 0))
        {
            yield return $"{silos.Count} silos run, and {view.Address} lists [{string.Join(' ', view.Active)}] as active, "
                + $"[{string.Join(' ', view.Changing)}] as changing";
        }
    }

    private static IEnumerable<string> VoterTroubles(TwinCluster cluster)
    {
        var silos = Running(cluster.Silos);
        var wanted = silos.Count < UsualVoters ? 1 : UsualVoters;
        foreach (var silo in silos)
        {
            if (silo.View?.Voting is { } voting && (voting.Voters < wanted || voting.Diagnosis.Length > 0))
            {
                yield return $"{silo} knows {voting.Voters} voters. {voting.Diagnosis}";
            }
        }
    }

    private static IEnumerable<string> CallTroubles(TwinCluster cluster, TimeSpan after) =>
        from process in Running(cluster.Processes)
        from traffic in process.Status!.Traffic
        where traffic.CallsWorked < after
        select $"grain calls of {process} fail: {traffic.CallError}";

    private static IEnumerable<string> MessageTroubles(TwinCluster cluster, TimeSpan after) =>
        from process in Running(cluster.Processes)
        from traffic in process.Status!.Traffic
        where traffic.MessageWorked < after || traffic.Receivers != Running(cluster.Silos).Count
        select $"the last good message of {process} reached {traffic.Receivers} silos, {(Protocol.Now - traffic.MessageWorked).TotalSeconds:0} s ago. "
            + $"{traffic.MessageError}";
}
