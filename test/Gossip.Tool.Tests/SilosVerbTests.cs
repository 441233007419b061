using System.Text.Json;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;
using static Gossip.Tool.Tests.OperatorTests;

namespace Gossip.Tool.Tests;

/// <summary>The list of silos while gossip knows less than the table. A client that has forgotten the members is in that state too.</summary>
[Real]
public sealed class SilosVerbTests : IAsyncDisposable
{
    private readonly LocalCluster _nodes = new(static options => options.Profile = GossipProfile.Lan);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task Silo_without_a_member_has_an_unknown_cordon()
    {
        await StartWithRowAsync();

        var text = await ToolCluster.RunUntilAsync("Active", Silos("--timeout", "1s"));
        var json = await ToolCluster.RunUntilAsync("Active", Silos("--timeout", "1s", "--json"));

        Assert.Equal(ExitCode.Success, text.ExitCode);
        Assert.Matches(@" Active .* silo 7 +unknown\r?\n", text.Output);
        var silo = Assert.Single(JsonElement.Parse(json.Output).EnumerateArray());
        Assert.True(silo.GetProperty("isCordonUnknown").GetBoolean());
        Assert.False(silo.TryGetProperty("cordon", out _)); // programs for 0.6 take any value for a cordon
    }

    [Fact]
    public async Task Member_that_arrives_within_the_timeout_shows_its_cordon()
    {
        await StartWithRowAsync();
        var run = new ToolRun(Silos("--timeout", "1m"));
        await run.HintsAsync("Waiting");

        var member = await _nodes.AddAsync(Cordoned);

        Assert.Matches($@"\n{member.View.Local.Name} +Active .* silo 7 +cordoned\r?\n", (await run.EndAsync()).Output);
    }

    [Fact]
    public async Task Active_row_of_a_departed_member_has_an_unknown_cordon()
    {
        var seed = await StartWithRowAsync();
        var member = await _nodes.JoinAsync(seed, Cordoned);
        await member.StopAsync(Token);
        await Awaiting.UntilAsync(() => seed.View.Find(member.Id) is { IsPresent: false });

        var result = await new ToolRun(Silos("--timeout", "10m")).EndAsync(); // a wait of that length would end the test

        Assert.Matches(@" Active .* silo 7 +unknown\r?\n", result.Output);
    }

    [Fact]
    public async Task Member_without_its_metadata_is_not_left_out_silently()
    {
        const int raisedLimit = 1024 * 1024;
        var seed = await _nodes.AddAsync(static options =>
        {
            options.MaxMetadataBytes = raisedLimit;
            options.Metadata["orleans.silo"] = "127.0.0.1:11111@1";
        });
        var member = await _nodes.JoinAsync(seed, static options =>
        {
            Cordoned(options);
            options.MaxMetadataBytes = raisedLimit;
            options.Metadata["large"] = new string('x', 200_000); // the tool has the default limit, so it refuses all of this node's metadata
        });
        await Awaiting.UntilAsync(() => LocalCluster.Sees(seed, member).Metadata.ContainsKey("large"));

        var result = await ToolCluster.RunUntilAsync("Active", Silos("--timeout", "1s", "--json"));

        Assert.Contains("silos may be missing", result.Error, StringComparison.Ordinal);
    }

    private static void Cordoned(GossipOptions options)
    {
        options.Metadata["orleans.silo"] = SiloKey;
        options.Metadata["orleans.cordon"] = "cordoned";
    }

    private async Task<GossipNode> StartWithRowAsync()
    {
        var seed = await _nodes.AddAsync(static options => options.Table = new TableOptions { Founding = TableFounding.Single });
        var table = await seed.Table.ReadAllAsync(Token);
        Assert.True(await seed.Table.InsertRowAsync(SiloKey, SiloRow, table.Version, cancellationToken: Token));
        return seed;
    }

    private string[] Silos(params string[] arguments) => ["silos", "--seed", LocalCluster.Address(_nodes[0]), "--cluster", _nodes.Name, .. arguments];
}
