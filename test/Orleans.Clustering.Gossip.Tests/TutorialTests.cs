using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using Gossip;
using Gossip.Node;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Samples;
using Xunit;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Follows docs/orleans/tutorial.md with the files and the command lines that it prints.</summary>
[Real]
public sealed partial class TutorialTests
{
    private static readonly string Page = RepositoryFile.Read("docs", "orleans", "tutorial.md").ReplaceLineEndings("\n");
    private static readonly string[] WebSilos = ["ana", "ben"];

    /// <summary>Runs only the last step's program, because it contains those of all steps, and each start of a silo is costly.</summary>
    [Fact]
    [Long]
    [Full]
    public async Task Three_silos_share_the_work_and_continue_the_numbers_after_a_kill()
    {
        await using var shop = new Shop();
        var commandsWithTags = Command().Matches(Page).TakeLast(3);
        foreach (var command in commandsWithTags)
        {
            await shop.StartAsync(command.Groups["name"].Value, command.Groups["arguments"].Value.Split(' '));
        }

        Assert.Equal(3, shop.Nodes.Count);
        foreach (var node in shop.Nodes.Values)
        {
            await shop.WhenAsync(() => node.Output.Contains("ana serves Oslo", StringComparison.Ordinal));
            await shop.WhenAsync(() => node.Output.Contains("ben serves Rome", StringComparison.Ordinal));
        }

        await shop.WhenNewPricesReachAsync(senders: shop.Nodes.Keys, receivers: WebSilos);
        await shop.WhenAsync(() => shop.Invoices("Mailed").DistinctBy(static invoice => invoice.Node).Count() == 2);
        await shop.WhenAsync(
            () => shop.Nodes.Values.SelectMany(static node => ThreeVoters().Matches(node.Output)).DistinctBy(static line => line.Value).Count() == 2);

        var leader = shop.Invoices("Created").MaxBy(static invoice => invoice.Number).Node;
        shop.Nodes[leader].Kill();
        await shop.Nodes[leader].WaitForExitAsync();
        var before = shop.Invoices("Created").ToArray();
        await shop.WhenAsync(
            () => shop.Invoices("Created").Except(before).Any(created => shop.Invoices("Mailed").Any(mailed => mailed.Number == created.Number)));
        await shop.WhenNewPricesReachAsync(senders: shop.Nodes.Keys.Except([leader]), receivers: [.. WebSilos.Except([leader])]);

        Assert.DoesNotContain("now costs", shop.Nodes["cy"].Output, StringComparison.Ordinal);
        Assert.DoesNotContain(shop.Invoices("Mailed"), static invoice => invoice.Node == "cy");
        Assert.Distinct(shop.Invoices("Created").Select(static invoice => invoice.Number));
        Assert.Distinct(shop.Invoices("Mailed").Select(static invoice => invoice.Number));
    }

    [Fact]
    public void Program_of_a_step_only_adds_the_lines_marked_as_new()
    {
        const string mark = "   // new";
        var programs = Page.Split("\n## ").Select(static step => ExampleFiles.Read(step).GetValueOrDefault("Program.cs")).OfType<string>().ToArray();

        Assert.Equal(4, programs.Length);
        foreach (var (earlier, later) in programs.Zip(programs.Skip(1)))
        {
            var earlierLines = earlier.Replace(mark, "", StringComparison.Ordinal).Split('\n');
            var keptLines = later.Split('\n').Where(static line => !line.EndsWith(mark, StringComparison.Ordinal));
            Assert.Equal(earlierLines, keptLines);
        }
    }

    [Fact]
    public void Log_lines_are_messages_of_the_library()
    {
        var messages = (from type in typeof(GossipNode).Assembly.GetTypes()
                        from method in type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
                        from message in method.GetCustomAttributes<LoggerMessageAttribute>()
                        select message).ToDictionary(static message => $"{message.EventId}", static message => message.Message);
        var lines = LogLine().Matches(Page);

        Assert.NotEmpty(lines);
        Assert.All(
            lines,
            line => Assert.Matches($"^{string.Join(".+", Hole().Split(messages[line.Groups["id"].Value]).Select(Regex.Escape))}$", line.Groups["text"].Value));
    }

    [Fact]
    public void Compose_file_gives_each_node_valid_options_and_a_volume_of_its_own()
    {
        using var text = new StringReader(Block("yaml"));
        var file = new DeserializerBuilder().WithCaseInsensitivePropertyMatching()
            .IgnoreUnmatchedProperties()
            .Build()
            .Deserialize<ComposeFile>(new MergingParser(new Parser(text)));

        Assert.Equal(file.Volumes.Keys, file.Services.Keys);
        foreach (var (name, service) in file.Services)
        {
            service.Environment["Gossip__EncryptionKeys__0"] = service.Environment["Gossip__EncryptionKeys__0"].StartsWith('$') ? GossipKeys.Generate() : "";
            using var warnings = new Warnings();
            var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(Block("json"))))
                .AddInMemoryCollection(
                    service.Environment.Select(static pair => KeyValuePair.Create(pair.Key.Replace("__", ":", StringComparison.Ordinal), (string?)pair.Value)))
                .AddCommandLine(service.Command.Split(' '));
            builder.Services.AddSingleton<ILoggerProvider>(warnings);
            builder.AddGossip();
            using var host = builder.Build();
            var options = host.Services.GetRequiredService<IOptions<GossipOptions>>().Value;

            Assert.Empty(GossipOptionsValidator.Check(options));
            Assert.Empty(warnings.Lines);
            Assert.Equal(name, options.NodeId);
            Assert.Equal(file.Services.Keys, options.Seeds);
            Assert.Equal(file.Services.Count, options.Table!.InitialNodes);
            Assert.Equal($"{name}:{options.Table.DataDirectory}", Assert.Single(service.Volumes));
        }
    }

    private static string Block(string language) => Page.Split($"```{language}\n")[1].Split("```")[0];

    [GeneratedRegex(@"^dotnet run --no-build (?<arguments>--Gossip:NodeId=(?<name>\w+).*)", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Command();

    [GeneratedRegex(@"(?<verb>\w+) invoice (?<number>\d+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Invoice();

    [GeneratedRegex(@"Sent price (?<price>\d+) to (?<silos>\d+) silo", RegexOptions.ExplicitCapture)]
    private static partial Regex SentPrice();

    [GeneratedRegex(@"(table|store)(?= is now kept by these voters: \w+, \w+, \w+)")]
    private static partial Regex ThreeVoters();

    [GeneratedRegex(@" Gossip\[(?<id>\d+)\] (?<text>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex LogLine();

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex Hole();

    private sealed class ComposeFile
    {
        public Dictionary<string, ComposeService> Services { get; set; } = [];

        public Dictionary<string, object> Volumes { get; set; } = [];
    }

    private sealed class ComposeService
    {
        public string Command { get; set; } = "";

        public Dictionary<string, string> Environment { get; set; } = [];

        public List<string> Volumes { get; set; } = [];
    }

    /// <summary>The tutorial's project and its processes. Unlike there, they have ports of their own, and so need a seed.</summary>
    private sealed class Shop : IAsyncDisposable
    {
        /// <summary>Only keeps the test from hanging.</summary>
        private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

        private readonly ExampleProgram _program = new(from file in ExampleFiles.Read(Page) where file.Key != "ShopTests.cs" select file.Value);
        private readonly string _key = GossipKeys.Generate();
        private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
        private string? _seed;

        public Dictionary<string, TestProcess> Nodes { get; } = new(StringComparer.Ordinal);

        public async Task StartAsync(string name, string[] arguments)
        {
            var address = $"127.0.0.1:{FreePorts.Find(1)[0]}";
            if (_seed is null)
            {
                _seed = address;
                await File.WriteAllTextAsync(Path.Combine(_program.Folder, "appsettings.json"), Block("json"));
            }

            var start = new ProcessStartInfo("dotnet", [_program.Dll, .. arguments, $"--Gossip:BindAddress={address}", $"--Gossip:Seeds={_seed}"])
            {
                WorkingDirectory = _program.Folder,
            };
            start.Environment["Gossip__EncryptionKeys__0"] = _key;
            start.Environment["Orleans__Endpoints__AdvertisedIPAddress"] = "127.0.0.1";
            start.Environment["Orleans__Endpoints__SiloPort"] = $"{FreePorts.Find(1)[0]}";
            start.Environment["Orleans__Endpoints__GatewayPort"] = $"{FreePorts.Find(1)[0]}";
            Nodes[name] = TestProcess.Start(start, line => _lines.Writer.TryWrite(line));
            await Nodes[name].WhenAsync("Application started");
        }

        public IEnumerable<(string Node, int Number)> Invoices(string verb) =>
            from node in Nodes
            from line in Invoice().Matches(node.Value.Output)
            where line.Groups["verb"].Value == verb
            select (node.Key, int.Parse(line.Groups["number"].ValueSpan, CultureInfo.InvariantCulture));

        /// <summary>Waits until each sender has sent one more price, which exactly the receivers have handled.</summary>
        public Task WhenNewPricesReachAsync(IEnumerable<string> senders, string[] receivers)
        {
            var starts = senders.Select(name => (Node: Nodes[name], Nodes[name].Output.Length)).ToList();
            return WhenAsync(() => starts.TrueForAll(start => SentPrice().Matches(start.Node.Output, start.Length).Any(HasArrived)));

            bool HasArrived(Match sent) =>
                sent.Groups["silos"].Value == $"{receivers.Length}"
                && receivers.All(name => Nodes[name].Output.Contains($"tea now costs {sent.Groups["price"].Value}", StringComparison.Ordinal));
        }

        /// <summary>Waits for a condition on the output of all processes. The leader prints a line every two seconds, which checks it again.</summary>
        public async Task WhenAsync(Func<bool> condition)
        {
            var limit = Task.Delay(Patience, TestContext.Current.CancellationToken);
            while (!condition())
            {
                if (await Task.WhenAny(limit, _lines.Reader.ReadAsync().AsTask()) == limit)
                {
                    Assert.Fail(string.Join('\n', Nodes.Values.Select(static node => node.Output)));
                }
            }
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var node in Nodes.Values)
            {
                await node.DisposeAsync();
            }

            _program.Dispose();
        }
    }
}
