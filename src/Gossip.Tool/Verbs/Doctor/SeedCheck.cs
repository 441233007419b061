using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>Reads the seeds, and tries each of them.</summary>
internal static class SeedCheck
{
    /// <summary>A path to the wrong file could produce thousands of malformed lines.</summary>
    private const int MaxReportedLines = 8;

    /// <summary>Gets the configured seeds plus the valid ones in the SeedsFile, and the problems of that list.</summary>
    public static async Task<(List<string> Seeds, List<Finding> Findings)> ReadAsync(GossipOptions options, CancellationToken cancellationToken)
    {
        List<string> seeds = [.. options.Seeds];
        List<string> problems = [];
        if (options.SeedsFile is { } file)
        {
            try
            {
                var listed = await SeedProvider.FromFile(file).GetSeedsAsync(cancellationToken);
                seeds.AddRange(listed.Where(static seed => GossipAddress.TryParse(seed, out _)));
                using var reader = File.OpenText(file);
                problems.AddRange(TextValue.SplitLines(reader)
                    .Select(entry => FindError(entry.Text) is { } error ? $"Line {entry.Line} of '{file}': {error}" : null)
                    .OfType<string>()
                    .Take(MaxReportedLines));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                problems.Add($"SeedsFile is '{file}': {e.Message.TrimEnd('.')}.");
            }
        }

        return (seeds, problems.ConvertAll(static problem => new Finding("seeds", Severity.Problem, problem)));
    }

    public static async Task<IEnumerable<Finding>> JoinAsync(GossipNode node, List<string> seeds, CancellationToken cancellationToken) =>
        seeds.Count == 0 ? [DescribeNoSeeds(node)] : (await node.JoinAsync(seeds, cancellationToken)).Select(static result => new Finding(
            "seed", result.Succeeded ? Severity.Good : Severity.Problem, result.Error?.Message ?? $"{result.Address} answers, and accepts this node."));

    private static Finding DescribeNoSeeds(GossipNode node) => MemberHelpers.SeesOthers(node)
        ? new("seeds", Severity.Note, "No seed is configured, so only nodes on this machine find each other. For several machines, set Gossip:Seeds. "
            + "Silos with AddGossip() need no seeds.")
        : new("seeds", Severity.Problem, "No seed is configured, and no member of this cluster was found on this machine. "
            + "Start one, set Gossip:Seeds, or pass an address with --seed. If a node runs here, --seed 127.0.0.1:11511 shows why it refuses.");

    private static string? FindError(string seed)
    {
        try
        {
            _ = GossipAddress.Parse(seed);
            return null;
        }
        catch (GossipAddressException e)
        {
            return e.Message;
        }
    }
}
