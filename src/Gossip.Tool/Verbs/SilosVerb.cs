using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Lists the Orleans silos of the membership table.</summary>
internal static class SilosVerb
{
    public static Command Create() =>
        new Verb("silos", "List the Orleans silos with their names, statuses and addresses.", RunAsync, "gossip silos", "gossip silos --json");

    private static async Task<int> RunAsync(Call call)
    {
        var table = await (await call.JoinForTableAsync()).Table.ReadAllAsync(call.Token);
        List<SiloEntry> silos =
        [
            .. table.Rows.Select(static row => SiloEntry.Read(row.Key, row.Value.Span)).OfType<SiloEntry>()
                .OrderBy(static silo => silo.Status == "Dead").ThenBy(static silo => silo.Name, StringComparer.Ordinal).ThenBy(static silo => silo.Started),
        ];
        call.Output.Table<SiloEntry>(
            silos,
            new("NAME", static silo => silo.Name),
            new("STATUS", static silo => silo.Status),
            new("ADDRESS", static silo => silo.Address),
            new("HOST", static silo => silo.Host),
            new("STARTED", static silo => silo.Started?.ToString("u", CultureInfo.InvariantCulture)));
        if (silos.Count == 0)
        {
            call.Output.Hint("The table lists no silos.");
        }

        return ExitCode.Success;
    }
}
