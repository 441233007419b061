using Microsoft.Extensions.DependencyInjection;
using Orleans.Clustering.Gossip;

namespace Gossip.Testcontainers;

/// <summary>Waits until the cluster has settled. It calls no grain, so the application's filters, placement and statistics are not involved.</summary>
internal sealed class ClusterReadyCheck(SiloCluster cluster, TestClient client)
{
    private const int VotersForOneFailure = 3;

    /// <summary>Orleans' directories and gateway lists follow its membership a moment later, so one good look is not enough.</summary>
    private const int GoodLooks = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>What the latest look has found missing, or null.</summary>
    public string? Problem { get; private set; }

    public Task WaitAsync(CancellationToken cancellationToken) => SiloExitMonitor.RunAsync(LookUntilSettledAsync, ListRunningAsync, cancellationToken);

    private async Task LookUntilSettledAsync(CancellationToken cancellationToken)
    {
        var good = 0;
        List<SiloContainer> running = [];
        while (good < GoodLooks)
        {
            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            running = await ListRunningAsync(cancellationToken).ConfigureAwait(false);
            Problem = await FindProblemAsync(running, cancellationToken).ConfigureAwait(false);
            good = Problem is null ? good + 1 : 0;
        }

        running.ForEach(static silo => silo.OnSettled());
    }

    private static string? CheckVoters(string name, TableStatus? status, int wanted)
    {
        var serving = status?.Voters.Count(static voter => voter is { State: TableVoterState.Serving, IsDurable: not null }) ?? 0;
        wanted = Math.Max(wanted, status?.Voters.Length ?? 0);
        return serving == wanted ? null : FormattableString.Invariant($"The {name} has {serving} of {wanted} voters. {status?.Diagnosis}");
    }

    private async Task<List<SiloContainer>> ListRunningAsync(CancellationToken cancellationToken)
    {
        List<SiloContainer> running = [];
        foreach (var silo in cluster.Silos)
        {
            if (await silo.CheckRunningAsync(cancellationToken).ConfigureAwait(false))
            {
                running.Add(silo);
            }
        }

        return running.Count > 0 ? running : throw new SiloClusterException("No silo is running. Start or resume one first.");
    }

    private async Task<string?> FindProblemAsync(List<SiloContainer> running, CancellationToken cancellationToken)
    {
        if (await client.JoinAsync(cancellationToken).ConfigureAwait(false) is { } failure)
        {
            return failure;
        }

        // By address, because a silo may set its NodeId in code.
        var silos = client.Orleans.ServiceProvider.GetRequiredService<GossipSilos>();
        var members = client.Node.View.Present.Where(member => silos.SiloOf(member.Id) is not null).ToList();
        var ready = members.FindAll(static member => member.State == MemberState.Alive && !member.Metadata.ContainsKey(IMessageHost.PausedKey));
        var missing = running.FindAll(silo => !ready.Exists(member => member.Address.Address.Equals(silo.Address)));
        if (missing.Count > 0)
        {
            return $"These silos are not active: {string.Join(", ", missing)}.";
        }

        if (members.Count > running.Count)
        {
            return $"Gossip lists the silos {string.Join(", ", members.Select(static member => member.Name))}, but only {string.Join(", ", running)} run.";
        }

        await client.ConnectAsync(cancellationToken).ConfigureAwait(false);
        var problem = await CheckQuorumAsync(running.Count, cancellationToken).ConfigureAwait(false);
        return problem ?? await CheckViewsAsync(members, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string?> CheckQuorumAsync(int running, CancellationToken cancellationToken)
    {
        if (cluster.Settings.HasExternalTable)
        {
            return null;
        }

        try
        {
            await client.Node.Table.ReadAllAsync(cancellationToken).ConfigureAwait(false);

            // The store gets its voters at its first write. No entry has this key, so nothing changes.
            await client.Node.Store.DeleteAsync(cluster.Settings.Id, cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            return e.Message;
        }

        if (running < cluster.Silos.Count)
        {
            return null; // a failed voter is replaced only after a minute, and only by a spare silo
        }

        var table = await client.Node.GetTableStatusAsync(cancellationToken).ConfigureAwait(false);
        var wanted = running >= VotersForOneFailure ? VotersForOneFailure : 1;
        return CheckVoters("membership table", table, wanted) ?? CheckVoters("store", table.Coordination, wanted);
    }

    private async Task<string?> CheckViewsAsync(List<ClusterMember> silos, CancellationToken cancellationToken)
    {
        var own = await client.Node.GetActivityAsync(client.Node.Id, cancellationToken).ConfigureAwait(false);
        if (own!.SiloDigest == 0)
        {
            return "The membership table does not list exactly the running silos as active. Orleans needs about a minute to declare an unresponsive silo dead.";
        }

        foreach (var silo in silos)
        {
            var activity = await client.Node.GetActivityAsync(silo.Id, cancellationToken).ConfigureAwait(false);
            if (activity is null)
            {
                return $"Silo {silo.Name} is not responding.";
            }

            if (activity.SiloDigest != own.SiloDigest)
            {
                return $"Silo {silo.Name} has not finished its startup, or has a different view of the active silos or their tags.";
            }
        }

        return null;
    }
}
