using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Finds the node of a live silo by a name that <c>gossip silos</c> or <c>gossip members</c> shows.</summary>
internal static class SiloFinder
{
    public static async Task<ClusterMember> FindAsync(VerbContext call, GossipNode node, string text)
    {
        try
        {
            return Find(call, node, await ReadRowsAsync(call, node), text) ?? throw Unknown(text);
        }
        catch (TableUnavailableException) when (call.Nodes.IsBesideOtherProvider)
        {
            return Find(call, node, [], text) ?? throw Unknown(text);
        }
        catch (TableUnavailableException e)
        {
            // Only the lookup of a silo's name needs the table. The order itself works without a majority.
            return Find(call, node, [], text) ?? throw new ToolException(
                ExitCode.Unavailable, $"The silo '{text}' was not found, because the table cannot be read. Specify its address or its node. {e.Message}");
        }
    }

    /// <summary>Reads the silos of the cluster's own table.</summary>
    /// <exception cref="TableUnavailableException">The voters do not answer.</exception>
    public static async Task<List<SiloEntry>> ReadRowsAsync(VerbContext call, GossipNode node)
    {
        if (await TableVerb.AreSilosWithoutStoreAsync(call, node))
        {
            return [];
        }

        var table = await node.Table.ReadAllAsync(call.Token);
        return [.. SiloEntry.ReadAll(table)];
    }

    /// <summary>Lists the silos from one view, because the next view of a client can lack all members.</summary>
    public static List<SiloEntry> List(List<SiloEntry> rows, ClusterView view)
    {
        List<ClusterMember> living = [.. view.Present];
        var silos = SiloMembers.IsMembership(rows, view) ? SiloMembers.WithNodes(rows, view) : SiloMembers.List(view, living);
        return [.. SiloMembers.WithCordons(silos, living)];
    }

    private static ClusterMember? Find(VerbContext call, GossipNode node, List<SiloEntry> rows, string text)
    {
        var silos = List(rows, node.View);
        var named = silos.FindAll(silo => silo.Address == text); // first, because a silo could choose another one's address as its name
        if (named.Count == 0)
        {
            named = FindByName(call, silos, text);
        }

        if (named.Count > 0)
        {
            return NodeOf(node, ChooseLiving(named, text).Address, text);
        }

        if (call.TryFindMember(node, text) is not { } member)
        {
            return null;
        }

        var address = SiloMetadata.AddressOf(member)
            ?? throw new ToolException(ExitCode.Failed, $"The member {member.Name} is not a silo. `gossip silos` lists the silos.");
        return NodeOf(node, address, text);
    }

    /// <summary>A text can be both the name of a node and another silo's <see cref="SiloEntry.SiloName"/>. The node comes first.</summary>
    private static List<SiloEntry> FindByName(VerbContext call, List<SiloEntry> silos, string text)
    {
        var named = silos.FindAll(silo => silo.Name == text || silo.Node == text || SiloMembers.EndpointOf(silo.Address) == text);
        var namesakes = silos.FindAll(silo => silo.SiloName == text && !named.Contains(silo));
        if (!named.Exists(IsLiving))
        {
            return [.. named, .. namesakes];
        }

        foreach (var other in namesakes.FindAll(IsLiving))
        {
            call.Output.Hint($"'{text}' is treated as a node name. It is also the name of the silo {other.Address}. To choose that silo, specify its address.");
        }

        return named;
    }

    private static bool IsLiving(SiloEntry silo) => silo.Status != "Dead";

    /// <summary>A restarted silo shares its name with its dead predecessors.</summary>
    private static SiloEntry ChooseLiving(List<SiloEntry> named, string text) => named.FindAll(IsLiving) switch
    {
        [var only] => only,
        [] => throw new ToolException(ExitCode.Failed, $"The silo '{text}' is dead. `gossip silos` lists the active silos first."),
        var found => throw new ToolException(
            ExitCode.Failed,
            $"'{text}' matches several silos: {string.Join(", ", found.Select(static silo => silo.Address))}. Specify one of these addresses."),
    };

    private static ClusterMember NodeOf(GossipNode node, string address, string text) =>
        node.Messages.HostLink.Silos.FirstOrDefault(member => SiloMetadata.AddressOf(member) == address)
        ?? throw new ToolException(ExitCode.Unavailable, $"Gossip cannot reach the silo '{text}'. Check that it is running, and run `gossip doctor`.");

    private static ToolException Unknown(string text) =>
        new(ExitCode.Failed, $"No silo matches '{text}'. Specify its name, its address or its node. `gossip silos` lists them.");
}
