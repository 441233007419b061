using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using Gossip.Packages.Tests;
using Gossip.Tests;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>Each command runs its first example with the settings of a silo, a client and a worker, against a member beyond loopback.</summary>
[Long]
public sealed class FolderTests : IDisposable
{
    private const string Address = "10.77.0.1";

    /// <summary>How long a command gets that runs until it is stopped.</summary>
    private static readonly TimeSpan RunningTime = TimeSpan.FromSeconds(8);

    private static readonly string Tool = Path.Combine(AppContext.BaseDirectory, typeof(GossipCommand).Assembly.ManifestModule.Name);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-folder-");
    private readonly string _key = GossipKeys.Generate();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("client")]
    [FullData("silo")]
    [FullData("worker")]
    public async Task Each_command_accepts_the_settings(string program)
    {
        await using var network = await OwnNetwork.CreateAsync();
        await network.AddAddressAsync(Address);
        string[] own = ["--option", $"BindAddress={Address}:11511", "--option", $"Table:DataDirectory={Path.Combine(_folder.FullName, "table")}"];
        await using var member = network.Start(Tool, ["agent", "--config", WriteSettings("silo"), .. own]);

        // A tool that comes first says that it reaches no member of the cluster, which is one of the refusals.
        await member.WhenAsync($"runs at {Address}");
        var settings = WriteSettings(program);
        Assert.Null(await FindFaultAsync(network, settings, ["table", "init", "--nodes", "1"], mustSucceed: true));
        Assert.Null(await FindFaultAsync(network, settings, ["doctor"], mustSucceed: true));

        List<string?> faults = [];
        foreach (var some in ListExamples(GossipCommand.CreateRootCommand(new NodeSettings(), isShell: false)).Chunk(4))
        {
            faults.AddRange(await Task.WhenAll(some.Select(example => FindFaultAsync(network, settings, example, mustSucceed: false))));
        }

        Assert.InRange(faults.Count, 40, 100);
        Assert.True(faults.TrueForAll(static fault => fault is null), string.Join('\n', faults.OfType<string>()));
    }

    /// <summary>An example may name a node or a key that this cluster lacks, but it must get as far as the cluster.</summary>
    private static async Task<string?> FindFaultAsync(OwnNetwork network, string settings, string[] command, bool mustSucceed)
    {
        await using var tool = network.Start(Tool, [command[0], "--config", settings, .. command[1..]]);
        var ending = tool.WaitForExitAsync();
        await ((Task)ending).WaitAsync(mustSucceed ? Timeout.InfiniteTimeSpan : RunningTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var hasFailed = mustSucceed && await ending != ExitCode.Success;
        string[] refusals = ["BindAddress is loopback", "is not an option", "member of cluster", "AllowPlaintext"];
        var isRefused = refusals.Any(text => tool.Output.Contains(text, StringComparison.Ordinal));
        return hasFailed || isRefused ? $"{string.Join(' ', command)}: {tool.Output}" : null;
    }

    private IEnumerable<string[]> ListExamples(Command command) => command.Subcommands.Where(static verb => !verb.Hidden).SelectMany(
        verb => verb is Verb { Action: not null, Examples: [var first, ..] } ? ListExamples(verb).Prepend(WordsOf(first)) : ListExamples(verb));

    private string[] WordsOf(string example) =>
    [
        .. CommandLineParser.SplitCommandLine(example.Replace('\'', '"')).Skip(1).TakeWhile(static word => word is not ("<" or ">" or ">>" or "--seed"))
            .Select(word => word.EndsWith(".backup", StringComparison.Ordinal) ? Path.Combine(_folder.FullName, word) : word),
    ];

    private string WriteSettings(string program)
    {
        var gossip = new Dictionary<string, object>(StringComparer.Ordinal) { ["Seeds"] = new[] { Address }, ["EncryptionKeys"] = new[] { _key } };
        var settings = new Dictionary<string, object>(StringComparer.Ordinal) { ["Gossip"] = gossip };
        if (program == "worker")
        {
            (gossip["ClusterName"], gossip["ServiceId"]) = ("shop", "shop");
        }
        else
        {
            settings["Orleans"] = new { ClusterId = "shop", ServiceId = "shop" };
        }

        if (program != "client")
        {
            gossip["BindAddress"] = "0.0.0.0:11511";
        }

        var path = Path.Combine(_folder.FullName, $"{program}.json");
        File.WriteAllText(path, JsonSerializer.Serialize(settings));
        return path;
    }
}
