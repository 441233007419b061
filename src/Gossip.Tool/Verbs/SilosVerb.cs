using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Lists the Orleans silos of the membership table.</summary>
internal static class SilosVerb
{
    private const string OtherProvider = "If another provider keeps Orleans' membership table, list the silos with `gossip members`.";

    public static Command Create() =>
        new Verb("silos", "List the Orleans silos with their names, statuses and addresses.", RunAsync, "gossip silos", "gossip silos --json");

    private static async Task<int> RunAsync(Call call)
    {
        var node = await call.JoinForTableAsync();
        var members = node.View.Members.ToLookup(SiloOf, StringComparer.Ordinal);
        var hasServingSilos = node.View.Present.Any(static member => SiloOf(member) is not null && !member.Metadata.ContainsKey(IMessageHost.PausedKey));
        if (hasServingSilos && !(await node.GetTableStatusAsync(call.Token)).IsFounded)
        {
            throw new ToolException(ExitCode.Unavailable, $"No member has a table. {OtherProvider}");
        }

        var table = await node.Table.ReadAllAsync(call.Token);
        List<SiloEntry> silos =
        [
            .. table.Rows.Select(static row => SiloEntry.Read(row.Key, row.Value.Span)).OfType<SiloEntry>()
                .Select(silo => silo with { Node = members[silo.Address].FirstOrDefault()?.Id.DisplayName })
                .OrderBy(static silo => silo.Status == "Dead").ThenBy(static silo => silo.Name, StringComparer.Ordinal).ThenBy(static silo => silo.Started),
        ];
        call.Output.Table<SiloEntry>(
            silos,
            new("NAME", static silo => silo.Name),
            new("STATUS", static silo => silo.Status),
            new("ADDRESS", static silo => silo.Address),
            new("HOST", static silo => silo.Host),
            new("STARTED", static silo => silo.Started?.ToString("u", CultureInfo.InvariantCulture)),
            new("NODE", static silo => silo.Node));
        if (silos.Count == 0)
        {
            call.Output.Hint(hasServingSilos ? $"The table lists no silos. {OtherProvider}" : "The table lists no silos.");
        }

        return ExitCode.Success;
    }

    private static string? SiloOf(ClusterMember member) =>
        member.Metadata.TryGetValue("orleans.silo", out var value) && value.TryGet<string>(out var address) ? address : null;
}
