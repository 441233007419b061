using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Networks;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Node;
using Xunit;

namespace Gossip.Containers.Tests.Clusters;

/// <summary>Nodes without Orleans, in containers on a network of their own. They find each other by one name of it, behind which all of them stand.</summary>
internal sealed class ContainerCluster : IAsyncDisposable
{
    /// <summary>The tag of every other node, from the first on.</summary>
    public const string EvenTag = "even";

    /// <summary>The tag of the rest.</summary>
    public const string OddTag = "odd";

    private const string Alias = "node";
    private const int Port = 7946;

    /// <summary>The timeout of every wait: many times the duration on an idle machine.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    /// <summary>How long a process has to end in order.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);
    private static int _count;

    private readonly NodeImage _image;
    private readonly INetwork _network;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-");
    private readonly List<NodeContainer> _nodes = [];
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly int _founders;

    private ContainerCluster(NodeImage image, int founders)
    {
        (_image, _founders) = (image, founders);
        _network = image.Engine.Network(string.Create(CultureInfo.InvariantCulture, $"{image.Prefix}-{Interlocked.Increment(ref _count)}"));
    }

    public IReadOnlyList<NodeContainer> Nodes => _nodes;

    public IEnumerable<NodeContainer> Running => _nodes.Where(static node => node.IsRunning);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Creates the network. The caller must dispose of the cluster.</summary>
    public static async Task<ContainerCluster> CreateAsync(NodeImage image, int nodes)
    {
        var cluster = new ContainerCluster(image, nodes);
        await cluster._network.CreateAsync(Token);
        return cluster;
    }

    /// <summary>Starts all at once, and waits until all see all and share a table.</summary>
    public async Task StartAsync(Func<ContainerBuilder, ContainerBuilder>? configure = null)
    {
        await Task.WhenAll(Enumerable.Range(0, _founders).Select(_ => AddAsync(configure)));
        await AwaitAllSeeAllAsync();
    }

    /// <summary>Starts one more node.</summary>
    public async Task<NodeContainer> AddAsync(Func<ContainerBuilder, ContainerBuilder>? configure = null)
    {
        var index = _nodes.Count;
        var name = string.Create(CultureInfo.InvariantCulture, $"node-{index}");
        var folder = Path.Combine(_folder.FullName, name);
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Gossip__ClusterName"] = _network.Name,
            ["Gossip__BindAddress"] = string.Create(CultureInfo.InvariantCulture, $"0.0.0.0:{Port}"),
            ["Gossip__EncryptionKeys__0"] = _key,
            ["Gossip__Seeds__0"] = string.Create(CultureInfo.InvariantCulture, $"{Alias}:{Port}"),
            ["Gossip__Metadata__name"] = name,
            ["Gossip__Tags__0"] = int.IsEvenInteger(index) ? EvenTag : OddTag,
            ["Gossip__Table__Founding"] = index < _founders ? "Seeds" : "Never",
            ["Logging__LogLevel__Microsoft.AspNetCore"] = "Warning", // ten lines for each request would bury a failure
        };
        if (index < _founders)
        {
            environment["Gossip__Table__InitialNodes"] = string.Create(CultureInfo.InvariantCulture, $"{_founders}");
        }

        var builder = _image.Engine.Container(NodeImage.Name)
            .WithName($"{_network.Name}-{name}").WithHostname(name).WithNetwork(_network).WithNetworkAliases(Alias, name).WithEnvironment(environment)
            .WithCreateParameterModifier(static container => container.StopTimeout = Grace);
        var node = new NodeContainer(_image.Engine, configure?.Invoke(builder) ?? builder, folder) { Name = name };
        _nodes.Add(node);
        await node.RunAsync(Token);
        return node;
    }

    /// <summary>Waits until each running node sees exactly the running ones, and reports no problem with the table.</summary>
    public Task AwaitAllSeeAllAsync() => AwaitAllSeeAsync([.. Running]);

    /// <summary>Waits until each of these nodes sees exactly these, and reports no problem with the table.</summary>
    public static Task AwaitAllSeeAsync(IReadOnlyList<NodeContainer> nodes)
    {
        var names = nodes.Select(static node => node.Name).Order(StringComparer.Ordinal).ToArray();
        return AwaitAsync(nodes, report => Alive(report).SequenceEqual(names)
            && Array.TrueForAll(report.Members, static member => member.State is "Alive" or "Dead" or "Left")
            && report.Table is { Acceptors: > 0, Diagnosis: "" });
    }

    /// <summary>The names of the members that a node sees as alive.</summary>
    public static IEnumerable<string> Alive(NodeReport report) =>
        report.Members.Where(static member => member.State == "Alive").Select(static member => member.Name).Order(StringComparer.Ordinal);

    /// <summary>Waits until the report of each node meets the condition. A timeout fails with the last reports.</summary>
    public static async Task AwaitAsync(
        IReadOnlyList<NodeContainer> nodes, Predicate<NodeReport> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!patience.IsCancellationRequested)
        {
            var answers = await Task.WhenAll(nodes.Select(static node => node.TryReportAsync(Token)));
            if (Array.TrueForAll(answers, answer => answer is not null && condition(answer)))
            {
                return;
            }

            await Task.Delay(LookAgain, Token);
        }

        var reports = await Task.WhenAll(nodes.Select(static node => node.TryReportAsync(Token)));
        var states = nodes.Zip(reports, static (node, report) => report is null
            ? $"{node.Name} does not answer"
            : $"{node.Name} at {report.Address} sees "
                + $"{string.Join(' ', report.Members.Select(static member => $"{member.Name}@{member.Address}={member.State}"))}; {report.Table}");
        Assert.Fail($"`{text}` did not become true within {Patience}.\n{string.Join('\n', states)}");
    }

    public Task DisconnectAsync(NodeContainer node) => _image.Engine.DisconnectAsync(_network.Name, node.Container, Token);

    public Task ConnectAsync(NodeContainer node) => _image.Engine.ConnectAsync(_network.Name, node.Container, [Alias, node.Name], Token);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.RemoveAsync(CancellationToken.None);
            node.Dispose();
        }

        await _network.DeleteAsync(CancellationToken.None);
        _folder.Delete(recursive: true);
    }

    /// <summary>Beside the results of the tests: the logs of all nodes, and what they did with the table.</summary>
    public async Task KeepLogsAsync()
    {
        var kept = Directory.CreateDirectory(Path.Combine(ProcessLog.Folder, _network.Name)).FullName;
        foreach (var node in _nodes)
        {
            await File.WriteAllTextAsync(Path.Combine(kept, $"{node.Name}.log"), await node.ReadLogAsync(CancellationToken.None), CancellationToken.None);
            await File.WriteAllLinesAsync(
                Path.Combine(kept, $"{node.Name}.history"),
                node.ReadHistories().SelectMany(static lines => lines),
                CancellationToken.None);
        }

        TestContext.Current.SendDiagnosticMessage($"What the containers of {TestContext.Current.Test?.TestDisplayName} said is kept in {kept}");
    }
}
