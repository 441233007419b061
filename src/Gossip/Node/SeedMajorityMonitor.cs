using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>
/// Warns when the spread over zones has given most votes to nodes that are not seeds. Those are often short-lived workers, or behind slow links. The spread
/// is what <see cref="TableOptions.Zone"/> asks for, so the node stays Healthy. Thread-safe.
/// </summary>
internal sealed class SeedMajorityMonitor(NodeContext node, RegisterHost table) : INodeService, IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private Task _watching = Task.CompletedTask;

    public void Start() => _watching = node.Runtime.Guard.Watch(Task.Run(RunAsync));

    /// <summary>Names the voters that have taken the majority from the seeds, and the remedy. Returns null if there are none.</summary>
    public async Task<string?> DescribeAsync(CancellationToken cancellationToken)
    {
        var outsiders = await table.Pump.InvokeAsync((engine, _) => FindOutsiders(engine), cancellationToken).ConfigureAwait(false);
        if (outsiders.Count == 0)
        {
            return null;
        }

        return $"To spread the voters over the zones, most votes have moved to nodes that are not seeds: {string.Join(", ", outsiders)}. "
            + "Losing those nodes together stops the table and the store. Set Table:Votes = false on nodes that are short-lived or behind slow links.";
    }

    public async ValueTask DisposeAsync() => await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RunAsync()
    {
        var hasWarned = false;
        while (!hasWarned)
        {
            await Task.Delay(Period, node.TimeProvider, node.Stopped).ConfigureAwait(false);
            if (await DescribeAsync(node.Stopped).ConfigureAwait(false) is { } problem)
            {
                PaxosLog.SeedsOutvoted(node.Logger, problem);
                hasWarned = true;
            }
        }
    }

    /// <summary>Finds the voters in zones without a seed, if they are a majority although the seeds could be one.</summary>
    private List<string> FindOutsiders(PaxosEngine engine)
    {
        if (engine.Configuration is not { Acceptors.Length: > 1 } voters)
        {
            return [];
        }

        var self = new PaxosPeer(node.Self.Id, node.Endpoint, PeerPresence.Present, engine.Announcement);
        var members = engine.Peers.Values.Append(self)
            .Where(static peer => peer is { IsPresent: true, Announcement: { OffersVote: true, Zone.Length: > 0 } })
            .ToList();
        var addresses = node.Runtime.Seeds.Endpoints;
        var seeds = members.FindAll(member => addresses.Any(address => address.SharesAddressWith(member.Address)));
        var seedZones = seeds.Select(static seed => seed.Announcement!.Zone).ToHashSet(StringComparer.Ordinal);
        var outsiders = members.FindAll(member => voters.HasVoterOn(member.Id) && !seedZones.Contains(member.Announcement!.Zone));
        var areSeedsOutvoted = seeds.Count >= voters.Majority && outsiders.Count >= voters.Majority;
        return areSeedsOutvoted ? [.. outsiders.Select(static voter => voter.ToString()).Order(StringComparer.Ordinal)] : [];
    }
}
