using System.Text.Json;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>Commands that explain a death and recover the table after its majority was lost.</summary>
[Real]
public sealed class RecoveryTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Failed_voter_is_removed_and_a_serving_one_is_not()
    {
        await using var nodes = new LocalCluster { StopsAtOnce = true };
        var first = await nodes.AddAsync(options => options.Table = Durable("first", TableFounding.Single));
        await nodes.JoinAsync(first, options => options.Table = Durable("second", TableFounding.Never));
        var third = await nodes.JoinAsync(first, options => options.Table = Durable("third", TableFounding.Never));
        await Awaiting.UntilAsync(async () => (await third.GetTableStatusAsync(Token)).IsVoter);
        var serving = await RemoveAsync(third.Id.Prefix);
        await nodes.KillAsync(third);
        await first.WaitForViewAsync(view => view.Find(third.Id)!.State == MemberState.Dead, Token).InTime();

        Assert.Equal(ExitCode.Usage, (await RemoveAsync(third.Id.Prefix[..3])).ExitCode); // could be a name
        var removed = await RemoveAsync(third.View.Local.Name);

        Assert.True(serving.ExitCode == ExitCode.Failed, serving.ToString());
        Assert.True(removed.ExitCode == ExitCode.Success, removed.ToString());
        await Awaiting.UntilAsync(async () => (await first.GetTableStatusAsync(Token)).Voters.Length == 1);
        Assert.Equal(ExitCode.Usage, (await RemoveAsync("nobody")).ExitCode);

        TableOptions Durable(string name, TableFounding founding) => new() { Founding = founding, DataDirectory = nodes.DirectoryOf(name) };

        Task<ToolResult> RemoveAsync(string voter) =>
            new ToolRun(["table", "remove", voter, "--cluster", nodes.Name, "--seed", LocalCluster.Address(first)]).EndAsync();
    }

    [Fact]
    public async Task Voter_that_is_absent_after_a_restart_is_shown_and_removed_by_name()
    {
        await using var nodes = new LocalCluster { StopsAtOnce = true };
        string[] names = ["ana", "benjamin", "cyril"];
        var seeds = Array.ConvertAll(names, static _ => LocalCluster.NewAddress());
        var before = await StartAsync(3);
        await before[0].Store.SetAsync("invoice", 1, Token);
        foreach (var node in before)
        {
            await node.Store.GetAsync<int>("invoice", Token);
            await Awaiting.UntilAsync(async () => await node.GetTableStatusAsync(Token) is { Voters.Length: 3, Coordination.Voters.Length: 3 });
            await Awaiting.UntilAsync(() => Paxos.ReplicaMetadata.Load(nodes.DirectoryOf(node.View.Local.Name))?.VoterNames.Count('\n') == 3);
        }

        await Task.WhenAll(before.Select(nodes.KillAsync));
        var ana = (await StartAsync(2))[0];
        await ana.WaitForViewAsync(view => view.FindName(before[2].Id) is not null, Token).InTime();
        await ana.Store.GetAsync<int>("invoice", Token);

        var status = await RunAsync("status");
        Assert.Contains("cyril is not running", status, StringComparison.Ordinal);
        Assert.DoesNotContain("update", status, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("cyril is no longer a voter", await RunAsync("remove", "cyril"), StringComparison.Ordinal);

        Task<GossipNode[]> StartAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(index => nodes.AddAloneAsync(options =>
        {
            (options.NodeId, options.BindAddress) = (names[index], seeds[index]);
            options.Table = new TableOptions { DataDirectory = nodes.DirectoryOf(names[index]), OperationTimeout = TimeSpan.FromMinutes(1) };
            Array.ForEach(seeds, options.Seeds.Add);
        })));

        // In this process, the views of the killed nodes would give the names.
        async Task<string> RunAsync(params string[] words)
        {
            await using var tool = TestProcess.Start(
                "dotnet", [Path.Combine(AppContext.BaseDirectory, "Gossip.Tool.dll"), "table", .. words, "-c", nodes.Name, "-s", seeds[0], "-t", "1m"]);
            Assert.True(await tool.WaitForExitAsync() == ExitCode.Success, tool.Output);
            return tool.Output;
        }
    }

    [Fact]
    public async Task Death_is_explained_and_both_registers_are_recovered()
    {
        await using var cluster = new ToolCluster();
        await cluster.InitializeAsync();
        var before = await cluster.First.Table.ReadAllAsync(Token);
        Assert.True(await cluster.First.Table.InsertRowAsync("owner", "me"u8.ToArray(), before.Version, cancellationToken: Token));
        await cluster.Second.Table.ReadAllAsync(Token);
        await StoreColorAsync(cluster);
        var lost = cluster.First;
        await cluster.KillFirstAsync();
        await cluster.Second.WaitForViewAsync(view => view.Find(lost.Id)!.State == MemberState.Dead, Token).InTime();
        string[] place = ["--cluster", cluster.Name, "--seed", cluster.Second.View.Local.Address.ToString()];

        var explanation = await new ToolRun(["explain", lost.Id.Prefix, .. place]).EndAsync();
        Assert.Contains("did not answer", explanation.Output, StringComparison.Ordinal); // as the other member saw it
        Assert.Equal(ExitCode.Unavailable, (await new ToolRun(["table", "rows", "--timeout", "1s", .. place]).EndAsync()).ExitCode);

        var status = await ToolCluster.RunUntilAsync("The table has no majority", ["table", "status", "--timeout", "1s", .. place]);
        Assert.True(status.ExitCode == ExitCode.Unavailable, status.ToString());
        Assert.StartsWith("There is no majority.", status.Output, StringComparison.Ordinal);

        var survey = await new ToolRun(["table", "recover", "--timeout", "1m", .. place]).EndAsync();
        Assert.True(survey.ExitCode == ExitCode.Success, survey.ToString());
        Assert.Contains(cluster.Second.View.Local.Name, survey.Output, StringComparison.Ordinal);
        Assert.Equal(2, cluster.Second.View.Members.Length); // without --yes the tool is no member

        // In a shell whose own member does not vote.
        var recovered = await new ToolRun(["shell", "--member", "--timeout", "1m", .. place], "table recover --yes").EndAsync();
        Assert.True(recovered.ExitCode == ExitCode.Success, recovered.ToString());
        var after = await cluster.Second.Table.ReadAllAsync(Token); // also without the node of the tool
        Assert.Equal("owner", Assert.Single(after.Rows).Key);
        Assert.Equal("blue", await cluster.Second.Store.GetAsync<string>("color", Token));
    }

    [Fact]
    public async Task Lock_store_that_is_down_alone_is_reported_and_recovered()
    {
        await using var cluster = new ToolCluster();
        await cluster.InitializeAsync();
        await StoreColorAsync(cluster);
        await cluster.Second.Table.ReadAllAsync(Token);
        await cluster.KillFirstAsync();
        await Awaiting.UntilAsync(async () => !(await cluster.Second.GetTableStatusAsync(Token)).HasQuorum);
        var table = await cluster.Second.TableRecovery.RecoverAsync(Token).InTime();
        string[] place = ["--cluster", cluster.Name, "--seed", cluster.Second.View.Local.Address.ToString()];

        var status = await ToolCluster.RunUntilAsync("The store has no majority", ["table", "status", "--timeout", "2s", .. place]);
        Assert.True(status.ExitCode == ExitCode.Unavailable, status.ToString());
        Assert.StartsWith("There is no majority.", status.Output, StringComparison.Ordinal);
        Assert.Contains("`gossip table recover`", status.Output, StringComparison.Ordinal);

        var recovered = await new ToolRun(["table", "recover", "--yes", "--json", "--timeout", "1m", .. place]).EndAsync();
        Assert.True(recovered.ExitCode == ExitCode.Success, recovered.ToString());
        Assert.Equal("coordination", Assert.Single(JsonElement.Parse(recovered.Output).EnumerateObject()).Name);
        Assert.Equal(table.Successor, (await cluster.Second.GetTableStatusAsync(Token)).Incarnation);
        Assert.Equal("blue", await cluster.Second.Store.GetAsync<string>("color", Token));

        var survey = await new ToolRun(["table", "recover", "--timeout", "1m", .. place]).EndAsync();
        Assert.Contains("store", survey.Output, StringComparison.Ordinal);
        Assert.DoesNotContain($"{int.MaxValue}", survey.Output, StringComparison.Ordinal);
        Assert.All(survey.Output.Trim().Split('\n')[1..], row => Assert.StartsWith(cluster.Second.View.Local.Name, row, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Recovered_table_is_reported_and_handed_over_if_the_lock_store_fails()
    {
        await using var cluster = new ToolCluster();
        await cluster.InitializeAsync();
        await cluster.First.TableOrNull!.Client.GetOrAddHiddenRowAsync(new byte[] { 0xFF }, Token); // a lock store that this version cannot read
        await cluster.Second.Table.ReadAllAsync(Token);
        await cluster.KillFirstAsync();

        var result = await new ToolRun(
            ["table", "recover", "--yes", "--timeout", "1m", "--cluster", cluster.Name, "--seed", $"{cluster.Second.View.Local.Address}"])
            .EndAsync();

        Assert.True(result.ExitCode == ExitCode.Failed, result.ToString());
        Assert.Contains("were not: This node cannot read the store", result.Error, StringComparison.Ordinal);
        await cluster.Second.Table.ReadAllAsync(Token);
        Assert.StartsWith(
            $"The table was recovered as {(await cluster.Second.GetTableStatusAsync(Token)).Incarnation}.", result.Output, StringComparison.Ordinal);
    }

    /// <summary>The tool prints its result just before it hands over its votes. The pause outlasts the default detection of a silent member.</summary>
    [Fact]
    public async Task SilenceTimeout_lets_the_handover_wait_for_a_paused_survivor()
    {
        await using var cluster = new ToolCluster();
        await cluster.InitializeAsync();
        await StoreColorAsync(cluster);
        await cluster.Second.Table.ReadAllAsync(Token);
        await cluster.KillFirstAsync();
        string[] place = ["--cluster", cluster.Name, "--seed", cluster.Second.View.Local.Address.ToString()];
        string[] patience = ["--timeout", "20s", "--option", "SilenceTimeout=30s", "--option", "StopTimeout=1m"];
        Task? pause = null;

        var run =
            new ToolRun(["table", "recover", "--yes", .. patience, .. place], beforeOutput: () => pause = BeginPause(cluster.Second, TimeSpan.FromSeconds(6)));
        var result = await run.EndAsync();

        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        Assert.NotNull(pause);
        await pause;
        Assert.True((await cluster.Second.GetTableStatusAsync(Token)).IsVoter);
        Assert.Equal("blue", await cluster.Second.Store.GetAsync<string>("color", Token));
    }

    /// <summary>Blocks a node's gossip and its part in the table. Both are blocked when the call returns, and the task ends with the pause.</summary>
    private static Task BeginPause(GossipNode node, TimeSpan time)
    {
        var blocked = new CountdownEvent(2);
        Task pause = Task.WhenAll(
            Task.Run(() => node.Runtime.Pump.CallAsync((_, _) => Block(), Token), Token),
            Task.Run(() => node.TableOrNull!.Agreement.Pump.InvokeAsync((_, _) => Block(), Token), Token));
        blocked.Wait(Token);
        return pause;

        bool Block()
        {
            blocked.Signal();
            Thread.Sleep(time);
            return true;
        }
    }

    /// <summary>Writes to the store, and waits until the second node has its copy.</summary>
    private static async Task StoreColorAsync(ToolCluster cluster)
    {
        var entry = await cluster.First.Store.SetAsync("color", "blue", Token);
        await Awaiting.UntilAsync(async () => cluster.Second.Coordination.Host is { } host
            && await host.Register.Pump.InvokeAsync((engine, _) => engine.Acceptor.Value?.State.Height >= entry!.Version, Token));
    }
}
