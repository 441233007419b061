using Gossip.Tool;
using static Growth.Bench.Jobs.StoreJobs;

namespace Growth.Bench.Jobs;

/// <summary>The <c>gossip</c> command. It runs in this process, so that its bytes count.</summary>
internal static class ToolJobs
{
    private static readonly Way[] OfTool = [Way.Tool];

    public static IEnumerable<Job> All =>
    [
        new("store list of N entries", 9000, Need.Linear, OfTool, static (site, size) =>
            BesideEntriesAsync(site, size, prefix => RunAsync(site, "store", "list", prefix))),
        new("store list --json of N entries", 9000, Need.Linear, OfTool, static (site, size) =>
            BesideEntriesAsync(site, size, prefix => RunAsync(site, "store", "list", prefix, "--json"))),
        new("store list of 20 000 entries, and a value of N bytes", 90_000, Need.Flat, OfTool, ListWideAsync),
        new("store export, delete and import of N entries", 9000, Need.Linear, OfTool, static (site, size) =>
            BesideEntriesAsync(site, size, prefix => RestoreAsync(site, prefix))),
        new("lock list of N locks", 1500, Need.Linear, OfTool, static (site, size) => LockJobs.BesideLocksAsync(site, size, _ => RunAsync(site, "lock"))),
    ];

    private static async Task<Cost> ListWideAsync(Site site, int size)
    {
        await site.Server.Store.SetAsync("document", new string('x', Math.Min(size, 1_000_000)));
        var cost = await BesideEntriesAsync(site, 20_000, _ => RunAsync(site, "store", "list"));
        await site.Server.Store.DeleteAsync("document");
        return cost;
    }

    private static async Task RestoreAsync(Site site, string prefix)
    {
        var folder = Directory.CreateTempSubdirectory();
        var file = Path.Combine(folder.FullName, "store.backup");
        await RunAsync(site, "store", "export", file, "--prefix", prefix);
        await RunAsync(site, "store", "delete", "--prefix", prefix);
        await RunAsync(site, "store", "import", file);
        folder.Delete(recursive: true);
    }

    private static async Task RunAsync(Site site, params string[] words)
    {
        using var interrupts = new CtrlCHandler();
        await using var errors = new StringWriter();
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, errors, Width: null);
        if (await GossipCommand.RunAsync([.. words, .. site.ToolArguments], terminal, interrupts) != ExitCode.Success)
        {
            throw new InvalidOperationException($"gossip {string.Join(' ', words)} failed: {errors}");
        }
    }
}
