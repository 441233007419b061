using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Finds the members that answer at one address, and advertise another one that this machine cannot reach.</summary>
internal static class ReachCheck
{
    public static async Task<IEnumerable<Finding>> RunAsync(GossipNode node, CancellationToken cancellationToken)
    {
        var findings = await Task.WhenAll(node.Messages.HostLink.LatestMembers.Select(member => CheckAsync(node, member, cancellationToken)));
        return findings.OfType<Finding>();
    }

    private static async Task<Finding?> CheckAsync(GossipNode node, ClusterMember member, CancellationToken cancellationToken)
    {
        if (await AddressCheck.FindAsync(node, member, member.Address, cancellationToken) is { } fault)
        {
            return new("address", Severity.Problem, fault);
        }

        // A firewall may block the silo ports for this machine on purpose. So this is a problem only while a silo is still trying to join.
        var verdict = node.View.Present.Any(SiloMetadata.IsStarting) ? Severity.Problem : Severity.Note;
        return AddressCheck.SiloEndpointOf(member) is { } silo && await AddressCheck.FindAsync(node, member, silo, cancellationToken) is { } siloFault
            ? new("address", verdict, siloFault)
            : null;
    }
}
