using System.Text.Json;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>The first start of members with <see cref="TableFounding.Never"/>.</summary>
[Real]
public sealed class InitTests : IAsyncDisposable
{
    private readonly LocalCluster _nodes = new() { StopsAtOnce = true };
    private readonly string[] _seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task Table_and_store_are_created_once(string host)
    {
        var members = await StartAsync("a", "b", "c");
        string[] command = ["table", "init", "--json", "--cluster", _nodes.Name, "--seed", _seeds[0].Replace("127.0.0.1", host, StringComparison.Ordinal)];

        var first = await new ToolRun(command).EndAsync();
        Assert.True(first.ExitCode == ExitCode.Success, first.ToString());
        await members[1].Store.SetAsync("color", "blue", Token);
        var second = await new ToolRun(command).EndAsync();

        AssertRefused(second, ExitCode.Failed, "already has a table");
        Assert.Equal("blue", await members[2].Store.GetAsync<string>("color", Token));
        Assert.Equal(JsonElement.Parse(first.Output).GetProperty("table").GetGuid(), (await members[0].GetTableStatusAsync(Token)).Incarnation);
        foreach (var member in members)
        {
            await Awaiting.UntilAsync(async () => await member.GetTableStatusAsync(Token) is { IsVoter: true, Coordination.IsVoter: true, Diagnosis: "" });
        }
    }

    [Fact]
    public async Task Command_waits_for_members_that_start_later_and_counts_the_seeds()
    {
        var run = new ToolRun(["table", "init", "--cluster", _nodes.Name, "--option", $"Seeds={_seeds[0]},{_seeds[1]}"]);
        await run.HintsAsync("for the members to start");

        var members = await StartAsync("a", "b");

        var result = await run.EndAsync();
        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        await members[1].Table.ReadAllAsync(Token);
    }

    [Fact]
    public async Task Interrupted_command_leaves_a_table_that_does_not_need_the_tool()
    {
        var members = await StartAsync("a", "b", "c");
        var run = new ToolRun(["table", "init", "--cluster", _nodes.Name, "--seed", _seeds[0]]);
        var first = await members[0].GetTableStatusAsync(Token);
        while (!first.IsFounded)
        {
            await Task.Delay(1, Token);
            first = await members[0].GetTableStatusAsync(Token);
        }

        await run.InterruptAsync();

        Assert.Equal(members.Select(static member => member.Id).Order(), first.Voters.Select(static voter => voter.Node).Order());
        await members[1].Store.SetAsync("color", "blue", Token);
        await members[2].Table.ReadAllAsync(Token);
    }

    [Fact]
    public async Task Member_that_cannot_vote_does_not_make_up_the_number()
    {
        var members = await StartAsync("a", "b");
        var site = await _nodes.JoinAsync(members[0], static options => options.Table = new TableOptions { Votes = false });
        await site.WaitForMembersAsync(3, Token).InTime();

        AssertRefused(await RunAsync("table", "init", "--timeout", "2s"), ExitCode.Unavailable, "only 2 of 3 members");
        Assert.False((await members[0].GetTableStatusAsync(Token)).IsFounded);
        Assert.Equal(ExitCode.Usage, (await RunAsync("table", "init", "--nodes", "0")).ExitCode);

        var smaller = await RunAsync("table", "init", "--nodes", "2");
        Assert.True(smaller.ExitCode == ExitCode.Success, smaller.ToString());
        await site.Store.SetAsync("color", "blue", Token);
    }

    [Fact]
    public async Task One_intact_directory_beside_two_empty_ones_is_kept()
    {
        var members = await StartAsync("a", "b", "c");
        Assert.Equal(ExitCode.Success, (await RunAsync("table", "init")).ExitCode);
        await Awaiting.UntilAsync(async () => (await members[2].GetTableStatusAsync(Token)).IsVoter);
        var table = (await members[2].GetTableStatusAsync(Token)).Incarnation;
        await Task.WhenAll(members.Select(_nodes.KillAsync));
        members = await StartAsync("unmounted-a", "unmounted-b", "c");

        AssertRefused(await RunAsync("table", "init", "--nodes", "2"), ExitCode.Failed, "already has a table");
        Assert.Equal(table, (await members[2].GetTableStatusAsync(Token)).Incarnation);
    }

    [Theory]
    [InlineData("doctor")]
    [InlineData("table status")]
    public async Task Empty_directories_are_blamed_on_mounts_and_paths_before_init_is_offered(string command)
    {
        await StartAsync("a", "b", "c");

        var result = await RunAsync([.. command.Split(' '), "--timeout", "2s"]);

        Assert.NotEqual(ExitCode.Success, result.ExitCode);
        Assert.Matches("volumes are mounted.*Table.DataDirectory.*Only for a new, empty cluster, run `gossip table init`", result.Output);
        Assert.DoesNotMatch("Set Seeds|have not created", result.ToString());
    }

    [Theory]
    [InlineData("doctor")]
    [InlineData("table status")]
    public async Task Store_beside_a_damaged_table_is_a_problem_for_which_init_is_not_offered(string command)
    {
        var members = await StartAsync("a", "b", "c");
        Assert.Equal(ExitCode.Success, (await RunAsync("table", "init")).ExitCode);
        await Awaiting.UntilAsync(async () => await members[0].GetTableStatusAsync(Token) is { IsVoter: true, Coordination.IsVoter: true, Diagnosis: "" });
        await Task.WhenAll(members.Select(_nodes.KillAsync));
        DamageTable("a");
        await StartAsync("a", "new-b", "new-c");

        var result = await RunAsync([.. command.Split(' '), "--timeout", "2s"]);

        Assert.NotEqual(ExitCode.Success, result.ExitCode);
        Assert.Contains("The cluster has a store, so it is not new", result.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("gossip table init", result.ToString(), StringComparison.Ordinal);
    }

    private static void AssertRefused(ToolResult result, int exitCode, string reason)
    {
        Assert.True(result.ExitCode == exitCode, result.ToString());
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }

    /// <summary>Changes a bit in the first record of the table's log. The store is in a folder below.</summary>
    private void DamageTable(string directory)
    {
        var log = Path.Combine(_nodes.DirectoryOf(directory), "log-0");
        var bytes = File.ReadAllBytes(log);
        bytes[16] ^= 1;
        File.WriteAllBytes(log, bytes);
    }

    private Task<ToolResult> RunAsync(params string[] words) => new ToolRun([.. words, "--cluster", _nodes.Name, "--seed", _seeds[0]]).EndAsync();

    private async Task<GossipNode[]> StartAsync(params string[] directories)
    {
        var members = await Task.WhenAll(directories.Select((directory, index) => _nodes.AddAloneAsync(options =>
        {
            options.BindAddress = _seeds[index];
            options.Table = new TableOptions { DataDirectory = _nodes.DirectoryOf(directory), Founding = TableFounding.Never, MinVoters = 3 };
            options.Table.OperationTimeout = TimeSpan.FromMinutes(1);
            Array.ForEach(_seeds, options.Seeds.Add);
        })));
        await Task.WhenAll(members.Select(member => member.WaitForMembersAsync(members.Length, Token))).InTime();
        return members;
    }
}
