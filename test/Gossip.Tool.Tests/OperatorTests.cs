using Gossip.Silos;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>The verbs that change other nodes, and the list of silos.</summary>
[Real]
public sealed class OperatorTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    internal const string SiloKey = "127.0.0.1:12345@7";

    /// <summary>The row of an active silo with one suspicion. The provider's <c>SiloRowTests</c> show that it writes these bytes.</summary>
    internal static readonly byte[] SiloRow = Convert.FromHexString(
        "01113132372e302e302e313a313233343540370301000000113132372e302e302e313a3132333435403880b624118a77de0830750000011368"
        + "6f737423436752366232356c45674a6c6451010673696c6f20370104726f6c65030000000400000000208c108a77de0800208c108a77de08");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Agent_that_allows_it_leaves_and_ends_and_is_then_forgotten()
    {
        await using var consenting = await GossipNode.StartAsync(
            new GossipOptions { ClusterName = cluster.Name, BindAddress = "127.0.0.1:0", Seeds = { cluster.Seed }, AllowUpdates = true },
            cancellationToken: Token).InTime();
        await cluster.First.WaitForViewAsync(view => view.Find(consenting.Id) is not null, Token).InTime();
        var agent = cluster.Start("agent", "--option", "BindAddress=127.0.0.1:0", "--tag", "agent", "--allow-leave");
        await agent.ShowsAsync("runs at");
        var member = (await cluster.First.WaitForViewAsync(static view => view.WithTag("agent").Any(), Token).InTime()).WithTag("agent").Single();
        await consenting.WaitForViewAsync(view => view.Find(member.Id) is not null, Token).InTime();

        var refused = await cluster.RunAsync("leave", cluster.Second.View.Local.Name);
        Assert.True(refused.ExitCode == ExitCode.Failed && refused.Error.Contains("AllowLeaveRequests", StringComparison.Ordinal), refused.ToString());
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("forget", $"{member.Id}")).ExitCode);

        Assert.Equal($"{member.Id}", (await cluster.ReadAsync("leave", $"{member.Id}")).GetProperty("node").GetString());
        Assert.Equal(ExitCode.Success, (await agent.EndAsync()).ExitCode);
        await cluster.First.WaitForViewAsync(view => !view.Find(member.Id)!.IsPresent, Token).InTime();
        await consenting.WaitForViewAsync(view => view.Find(member.Id) is { IsPresent: false }, Token).InTime();
        Assert.Equal($"{member.Id}", (await cluster.ReadAsync("forget", $"{member.Id}")).GetProperty("node").GetString());
        await Awaiting.UntilAsync(() => cluster.First.View.Find(member.Id) is null && cluster.Second.View.Find(member.Id) is null);
    }

    [Fact]
    public async Task Leader_that_allows_it_hands_over_and_another_one_refuses()
    {
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("handover", "billing")).ExitCode);
        string[] forever = OperatingSystem.IsWindows() ? ["ping", "-t", "127.0.0.1"] : ["sleep", "600"];
        var leader = cluster.Start(["leader", "billing", "--allow-changes", "--", .. forever]);
        await Awaiting.UntilAsync(async () => await cluster.First.Locks.FindAsync("billing", Token) is not null);

        var alone = await cluster.RunAsync("handover", "billing");
        Assert.True(alone.ExitCode == ExitCode.Failed && alone.Error.Contains("is the leader again", StringComparison.Ordinal), alone.ToString());

        using var end = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var candidate = cluster.Second.Locks.LeadAsync(
            "billing", static (_, token) => Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, token), end.Token);
        await Awaiting.UntilAsync(async () => (await cluster.First.ReadCoordinationAsync(Token)).FindLock("billing")?.Waiting.Count == 1);
        var next = await cluster.RunAsync("handover", "billing", "--to", cluster.Second.View.Local.Name);
        Assert.True(next.ExitCode == ExitCode.Success && next.Output.StartsWith(cluster.Second.View.Local.Name, StringComparison.Ordinal), next.ToString());

        var refused = await cluster.RunAsync("handover", "billing");
        Assert.True(refused.ExitCode == ExitCode.Failed && refused.Error.Contains("AllowUpdates", StringComparison.Ordinal), refused.ToString());
        await leader.InterruptAsync();
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => candidate);
    }

    [Fact]
    public async Task Silos_are_listed_and_other_rows_are_not()
    {
        foreach (var (key, value) in new[] { (SiloKey, SiloRow), ("owner", SiloRow), ("0.0.0.0:0@1", [1, 11, .. "0.0.0.0:0@1"u8]) })
        {
            Assert.True(
                await cluster.First.Table.InsertRowAsync(key, value, (await cluster.First.Table.ReadAllAsync(Token)).Version, cancellationToken: Token));
        }

        await cluster.First.SetMetadataAsync("orleans.silo", SiloKey, Token);
        var silo = Assert.Single((await cluster.ReadAsync("silos")).EnumerateArray());
        var text = (await cluster.RunAsync("silos")).Output;
        await cluster.First.DeleteMetadataAsync("orleans.silo", Token);

        Assert.Contains($"\n{silo.GetProperty("node")} ", (await cluster.RunAsync("members")).Output, StringComparison.Ordinal);
        Assert.Equal(
            $"silo 7 Active {SiloKey} 30000",
            $"{silo.GetProperty("name")} {silo.GetProperty("status")} {silo.GetProperty("address")} {silo.GetProperty("gatewayPort")}");
        Assert.Matches($@"^NODE +STATUS +ADDRESS.*\n\S+ +Active +{SiloKey} .* silo 7", text);
    }

    [Fact]
    public void Damaged_row_or_later_format_is_an_unreadable_silo()
    {
        const int heartbeatSize = sizeof(long); // the last field, which the list does not need

        Assert.Equal("Unreadable", SiloEntry.Read(SiloKey, (byte[])[2, .. SiloRow.AsSpan(1)])!.Status);
        for (var length = 0; length < SiloRow.Length - heartbeatSize; length++)
        {
            Assert.Equal(length < 2 + SiloKey.Length ? null : "Unreadable", SiloEntry.Read(SiloKey, SiloRow.AsMemory(0, length))?.Status);
        }
    }
}
