using System.Diagnostics;
using System.Text.Json;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>A fixture with two members and a table, which the verbs under test use. They have the default timing, like the tool.</summary>
public sealed class ToolCluster : IAsyncLifetime
{
    private readonly LocalCluster _cluster = new();

    public GossipNode First { get; private set; } = null!;

    public GossipNode Second { get; private set; } = null!;

    internal string Name => _cluster.Name;

    internal string Seed => LocalCluster.Address(First);

    /// <summary>The arguments that lead to this cluster and to no other one.</summary>
    internal string[] Place => ["--cluster", Name, "--seed", Seed];

    public async ValueTask InitializeAsync()
    {
        First = await _cluster.AddAsync(Options("web", TableFounding.Single));
        Second = await _cluster.AddAsync(Options("worker", TableFounding.Never, Seed));
        await First.WaitForMembersAsync(2).InTime();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>Repeats a verb with a short timeout until it shows a text. On a busy machine, the tool's new node may learn too little in that time.</summary>
    internal static async Task<ToolResult> RunUntilAsync(string text, params string[] arguments)
    {
        ToolResult result = null!;
        await Awaiting.UntilAsync(async () => (result = await new ToolRun(arguments).EndAsync()).Output.Contains(text, StringComparison.Ordinal));
        return result;
    }

    /// <summary>Ends the first node, the only voter, as a crash would.</summary>
    internal Task KillFirstAsync() => _cluster.KillAsync(First);

    /// <summary>Runs a verb in this cluster to its end.</summary>
    internal Task<ToolResult> RunAsync(params string[] arguments) => new ToolRun([.. arguments[..1], .. Place, .. arguments[1..]]).EndAsync();

    /// <summary>Starts a verb in this cluster that runs until it is interrupted.</summary>
    internal ToolRun Start(params string[] arguments) => new([.. arguments[..1], .. Place, .. arguments[1..]]);

    /// <summary>Starts a verb in this cluster whose input and output are a stream.</summary>
    internal ToolRun Start(Stream pipe, params string[] arguments) => new([.. arguments[..1], .. Place, .. arguments[1..]], pipe: pipe);

    /// <summary>The words that run a verb in this cluster as a process of its own.</summary>
    internal string[] CommandLine(params string[] arguments) =>
        ["dotnet", "exec", Path.Combine(AppContext.BaseDirectory, "Gossip.Tool.dll"), .. arguments[..1], .. Place, .. arguments[1..]];

    /// <summary>Starts a verb as a process whose pipes the test reads and writes as bytes.</summary>
    internal ToolProcess StartProcess(params string[] arguments) => StartProcess(variables: [], arguments);

    /// <summary>Starts such a process with further environment variables.</summary>
    internal ToolProcess StartProcess((string Name, string Value)[] variables, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", CommandLine(arguments)[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        return new(Process.Start(start)!);
    }

    /// <summary>Runs a verb with <c>--json</c>, and returns its only value.</summary>
    internal async Task<JsonElement> ReadAsync(params string[] arguments)
    {
        var result = await RunAsync([.. arguments, "--json"]);
        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        return JsonElement.Parse(result.Output);
    }

    private GossipOptions Options(string tag, TableFounding founding, params string[] seeds)
    {
        var options = new GossipOptions
        {
            ClusterName = Name,
            BindAddress = LocalCluster.NewAddress(),
            ApplicationVersion = "1.2",
            Tags = { tag },
            Table = new TableOptions { Founding = founding },
        };
        options.Metadata["zone"] = "a";
        foreach (var seed in seeds)
        {
            options.Seeds.Add(seed);
        }

        return options;
    }
}
