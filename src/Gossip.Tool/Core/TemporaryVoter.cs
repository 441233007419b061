using System.Net;

namespace Gossip.Tool;

/// <summary>Only a voting node can create or recover a table, so the tool starts one. When that node stops, the members take over its votes.</summary>
internal static class TemporaryVoter
{
    public const string NotHandedOver = "No member has taken over the votes of the tool's node.";

    public static async Task<GossipNode> StartAsync(VerbContext call, Action<GossipOptions> configure)
    {
        var client = await call.OwnNodes.GetNodeAsync(call.Token); // unlike a member, it finds a cluster without configuration
        return await call.OwnNodes.StartMemberAsync(Configure + configure, static _ => { }, call.Token);

        void Configure(GossipOptions options)
        {
            options.Table!.Votes = true;
            if (client.View.Present.FirstOrDefault(static member => !member.IsLocal) is not { } found)
            {
                return;
            }

            if (options is { Seeds.Count: 0, SeedsFile: null })
            {
                options.Seeds.Add(MemberHelpers.Address(found));
            }

            if (LeavesAddressOpen(options) && ToolAddressSelector.Towards(found.Address) is { } own)
            {
                options.BindAddress = new IPEndPoint(own, 0).ToString();
            }
        }
    }

    /// <summary>Stops the tool's voter, and reads through a new node. Returns the errors of those reads.</summary>
    public static async Task<(string? Table, string? LockStore)> HandOverAsync(VerbContext call, GossipNode voter, bool isLocksOnly)
    {
        await voter.StopAsync(call.Token);
        try
        {
            await using var witness = call.OwnNodes.CreateForShellCommand(ownTimeout: null);
            return await TableVerb.ProbeAsync(call, await witness.GetConnectedNodeAsync(call.Token), isLocksOnly);
        }
        catch (ToolException e)
        {
            return (e.Message, e.Message);
        }
    }

    /// <summary>Whether the node would take loopback or its first network interface, neither of which the members need reach.</summary>
    private static bool LeavesAddressOpen(GossipOptions options) => options.BindAddress == NodeSettings.DefaultBindAddress
        || options is { BindAddress: "0.0.0.0:0" or "[::]:0", AdvertiseAddress: null, AdvertiseNetwork: null };
}
