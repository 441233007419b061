using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

[Real]
public sealed class KeysTests
{
    private const string Cluster = "tool-keys";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Key_is_replaced_by_add_use_and_remove()
    {
        var (old, next) = (GossipKeys.Generate(), GossipKeys.Generate());
        while (GossipKeys.Describe(next).Id == GossipKeys.Describe(old).Id)
        {
            next = GossipKeys.Generate();
        }

        await using var node = await GossipNode.StartAsync(
            new GossipOptions { ClusterName = Cluster, BindAddress = "127.0.0.1:0", EncryptionKeys = { old } },
            cancellationToken: Token).InTime();

        await RunAsync(ExitCode.Success, old, next, "add", "-");
        var byId = await RunAsync(ExitCode.Usage, old, "", "use", GossipKeys.Describe(next).Id);
        Assert.Contains("Give the whole key", byId.Error, StringComparison.Ordinal);
        var empty = await RunAsync(ExitCode.Failed, old, "", "use", "-");
        Assert.StartsWith("Standard input is empty", empty.Error, StringComparison.Ordinal);
        await RunAsync(ExitCode.Success, old, next, "use", "-");
        Assert.Equal(GossipKeys.Describe(next).Id, node.Keys.Primary);

        await RunAsync(ExitCode.Success, next, "", "remove", GossipKeys.Describe(old).Id);
        Assert.Equal([GossipKeys.Describe(next).Id], node.Keys.Ids);
        var list = await RunAsync(ExitCode.Success, next, "", "list");
        Assert.Equal(2, list.Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries).Length); // the title and the member, without the tool

        async Task<ToolResult> RunAsync(int exitCode, string configured, string input, params string[] arguments)
        {
            var result = await new ToolRun(
                ["keys", .. arguments, "--cluster", Cluster, "--seed", $"{node.View.Local.Address}", "--option", $"EncryptionKeys={configured}"],
                input)
                .EndAsync();
            Assert.True(result.ExitCode == exitCode, result.ToString());
            return result;
        }
    }
}
