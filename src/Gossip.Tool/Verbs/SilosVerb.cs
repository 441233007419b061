using System.CommandLine;
using System.Globalization;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Lists the Orleans silos: those of the membership table if the cluster keeps it, and otherwise those among the members.</summary>
internal static class SilosVerb
{
    public static Command Create() =>
        new Verb("silos", "List the Orleans silos with their statuses and addresses, or cordon or drain one.", RunAsync, "gossip silos", "gossip silos --json")
        {
            CordonVerbs.Cordon(),
            CordonVerbs.Uncordon(),
            DrainVerb.Create(),
        };

    private static async Task<int> RunAsync(VerbContext call)
    {
        var node = await call.JoinForTableAsync();
        var rows = await ReadRowsAsync(call, node);
        await ListAsync(call, node, rows);
        return ExitCode.Success;
    }

    private static async Task<List<SiloEntry>> ReadRowsAsync(VerbContext call, GossipNode node)
    {
        try
        {
            return await SiloFinder.ReadRowsAsync(call, node);
        }
        catch (TableUnavailableException) when (call.Nodes.IsBesideOtherProvider)
        {
            call.Output.Hint("The voters are not responding. Run `gossip table status` to find the cause.");
            return [];
        }
        catch (TableUnavailableException) when (SiloMembers.Serving(node.View).Any())
        {
            await ListAsync(call, node, []);
            throw; // the table may be Orleans' membership
        }
    }

    private static async Task ListAsync(VerbContext call, GossipNode node, List<SiloEntry> rows)
    {
        var view = await SiloDiscoveryWaiter.GetViewAsync(call, node, rows);
        var silent = await node.Messages.HostLink.FindSilentSilosAsync(call.Token);
        List<SiloEntry> silos = [.. SiloMembers.WithSilences(SiloFinder.List(rows, view), silent)];
        Print(call, silos);
        foreach (var silo in silent)
        {
            call.Output.Hint(silo.ToString());
        }

        if (silos.Exists(static silo => silo is { IsCordonUnknown: true, Silence: null }))
        {
            call.Output.Hint("A silo's cordon is unknown while gossip cannot reach it. Check that the silo is running, and run `gossip doctor`.");
        }

        if (SiloMembers.IsMembership(rows, view))
        {
            return;
        }

        if (!SiloDiscoveryWaiter.HasAllMembers(node, view))
        {
            // Written directly, because --json suppresses hints, and its output cannot show that a silo is missing.
            await call.Terminal.Error.WriteLineAsync("The metadata of some members has not arrived, so silos may be missing. Try a longer --timeout.");
            return;
        }

        call.Output.Hint(silos.Count == 0
            ? "The table lists no silos."
            : "These are the silos among `gossip members`. Orleans' membership table was not read, so silos without gossip are missing.");
    }

    private static void Print(VerbContext call, IEnumerable<SiloEntry> silos) => call.Output.Table<SiloEntry>(
        [
            .. silos.OrderBy(static silo => silo.Status == "Dead")
                .ThenBy(static silo => silo.Node ?? silo.Name, StringComparer.Ordinal)
                .ThenBy(static silo => silo.Started),
        ],
        new("NODE", static silo => silo.Node),
        new("STATUS", static silo => silo.Status),
        new("ADDRESS", static silo => silo.Address),
        new("HOST", static silo => silo.Host),
        new("STARTED", static silo => silo.Started?.ToString("u", CultureInfo.InvariantCulture)),
        new("NAME IN ORLEANS", static silo => silo.SiloName),
        new("CORDON", static silo => silo.IsCordonUnknown ? "unknown" : silo.Cordon));
}
