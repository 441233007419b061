using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

[Real]
public sealed class CoordinationTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Smoke]
    public async Task Store_sets_and_gets_values_under_conditions()
    {
        var set = await cluster.ReadAsync("store", "set", "color", "blue");
        var version = set.GetProperty("version").GetInt64();

        Assert.Equal("blue" + Environment.NewLine, (await cluster.RunAsync("store", "get", "color")).Output);
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("store", "set", "color", "green", "--if-version", $"{version}")).ExitCode);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("store", "set", "color", "red", "--if-version", $"{version}")).ExitCode);
        Assert.Equal("green", (await cluster.ReadAsync("store", "list", "col"))[0].GetProperty("value").GetString());
        Assert.Equal("3" + Environment.NewLine, (await cluster.RunAsync("store", "increment", "visits", "3")).Output);
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("store", "delete", "color")).ExitCode);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("store", "get", "color")).ExitCode);
    }

    [Fact]
    public async Task Content_may_begin_with_an_at_sign()
    {
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("store", "set", "at", "@tea")).ExitCode);
        Assert.Equal("@tea" + Environment.NewLine, (await cluster.RunAsync("store", "get", "at")).Output);
    }

    [Fact]
    public async Task Lock_is_held_while_a_command_runs()
    {
        var held = await cluster.First.Locks.AcquireAsync("import", cancellationToken: Token);
        Assert.Contains(cluster.First.View.Local.Name, (await cluster.RunAsync("lock")).Output, StringComparison.Ordinal);
        Assert.Contains(cluster.First.View.Local.Name, (await cluster.RunAsync("leader", "import")).Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("lock", "import", "--wait", "0", "--", "dotnet", "--version")).ExitCode);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("lock", "import", "--wait", "1ms", "--", "dotnet", "--version")).ExitCode);

        await held.ReleaseAsync();
        Assert.Equal(7, (await cluster.RunAsync(["lock", "import", "--", .. ExitWith7IfTokenIsAbove(held.Token)])).ExitCode);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("leader", "import")).ExitCode);
    }

    [Fact]
    public async Task Leader_runs_a_command_and_returns_its_exit_code()
    {
        var result = await cluster.RunAsync(["leader", "billing", "--", .. ExitWith7IfTokenIsAbove(0)]);

        Assert.True(result.ExitCode == 7, result.ToString());
    }

    [Fact]
    [Smoke]
    public async Task Lock_that_is_free_is_taken_without_waiting()
    {
        Assert.Equal(7, (await cluster.RunAsync(["lock", "free", "--wait", "0", "--", .. ExitWith7IfTokenIsAbove(0)])).ExitCode);
        var missing = await cluster.RunAsync("lock", "free", "--", "no-such-program");

        Assert.Equal(ExitCode.Usage, missing.ExitCode);
        Assert.Contains("'no-such-program' cannot be run", missing.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Delete_removes_the_keys_of_a_prefix_and_no_others()
    {
        foreach (var keys in Enumerable.Range(0, StoreTransaction.MaxCount + 1).Select(static number => $"old/{number}").Append("older").Chunk(100))
        {
            await cluster.First.Store.CommitAsync(changes => Array.ForEach(keys, key => changes.Set(key, "x")), Token);
        }

        Assert.Equal(ExitCode.Usage, (await cluster.RunAsync("store", "delete", "--prefix", "")).ExitCode);
        Assert.Equal(ExitCode.Usage, (await cluster.RunAsync("store", "delete", "older", "--prefix", "old")).ExitCode);
        Assert.Equal(StoreTransaction.MaxCount + 1, (await cluster.ReadAsync("store", "delete", "--prefix", "old/")).GetProperty("deleted").GetInt32());
        Assert.Equal("older", Assert.Single(await cluster.First.Store.ListAsync("old", Token)).Key);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("store", "delete", "--prefix", "old/")).ExitCode);
    }

    [Fact]
    public async Task Status_shows_the_shares_of_the_store()
    {
        await cluster.First.Store.SetAsync("used", "yes", Token);

        await Awaiting.UntilAsync(async () =>
            (await cluster.RunAsync("table", "status")).Output.Contains("grain-state", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Table_shows_its_voters_and_rows()
    {
        var table = await cluster.First.Table.ReadAllAsync(Token);
        Assert.True(await cluster.First.Table.InsertRowAsync("owner", "me"u8.ToArray(), table.Version, cancellationToken: Token));

        Assert.StartsWith("A majority is available.", (await cluster.RunAsync("table", "status")).Output, StringComparison.Ordinal);
        Assert.Equal("me", Assert.Single((await cluster.ReadAsync("table", "rows")).EnumerateArray()).GetProperty("value").GetString());
    }

    /// <summary>cmd.exe compares only 32 bits, so it checks that there is a token.</summary>
    private static string[] ExitWith7IfTokenIsAbove(long token) =>
        SystemShell.Command($"test \"${JobRunner.TokenVariable}\" -gt {token} && exit 7", $"if defined {JobRunner.TokenVariable} exit 7");
}
