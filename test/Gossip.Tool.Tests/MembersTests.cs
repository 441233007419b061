using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Samples;
using Xunit;

namespace Gossip.Tool.Tests;

[Real]
public sealed class MembersTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Smoke]
    public async Task Members_are_a_table_without_the_tool_itself()
    {
        var result = await cluster.RunAsync("members");

        Assert.Equal((ExitCode.Success, ""), (result.ExitCode, result.Error));
        var lines = result.Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(3, lines.Length);
        Assert.StartsWith("NODE ", lines[0], StringComparison.Ordinal);
        Assert.Contains(
            lines,
            line => line.StartsWith(cluster.First.View.Local.Name, StringComparison.Ordinal)
                && line.Contains("Alive  web ", StringComparison.Ordinal)
                && line.EndsWith("zone=a", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Member_of_0_13_in_the_view_is_no_cluster_that_the_tool_has_joined()
    {
        await using var nodes = new LocalCluster(static options => options.Features = (Swim.NodeFeatures)0xFFF);
        await nodes.AddAsync();
        var second = await nodes.AddAsync();
        await nodes.FormedAsync();

        Assert.Equal(2, second.View.Members.Length);
        Assert.False(MemberHelpers.SeesOthers(second));
    }

    [Fact]
    public async Task Seed_that_falls_silent_during_the_join_is_named()
    {
        await using var nodes = new LocalCluster();
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var listener = new IPEndPoint(IPAddress.Loopback, FreePorts.FindConsecutive(1));
        await nodes.AddAsync(options =>
        {
            options.BindAddress = $"{listener}";
            options.AdvertiseAddress = $"{proxy.LocalEndpoint}";
        });
        var run = new ToolRun(["members", "-s", $"{proxy.LocalEndpoint}", "-c", nodes.Name]);
        using var tool = await proxy.AcceptTcpClientAsync(Token);
        using var member = new TcpClient();
        await member.ConnectAsync(listener, Token);

        await PassFrameAsync(tool.GetStream(), member.GetStream());
        await PassFrameAsync(member.GetStream(), tool.GetStream());
        var result = await run.EndAsync();

        Assert.Equal(ExitCode.Unavailable, result.ExitCode);
        Assert.Contains($"A member at {proxy.LocalEndpoint} responded, and then stopped responding", result.Error, StringComparison.Ordinal);

        static async Task PassFrameAsync(Stream from, Stream to)
        {
            var length = new byte[sizeof(int)];
            await from.ReadExactlyAsync(length, Token);
            var packet = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
            await from.ReadExactlyAsync(packet, Token);
            await to.WriteAsync(length.Concat(packet).ToArray(), Token);
        }
    }

    [Fact]
    [Smoke]
    public async Task Members_as_JSON_can_be_filtered_by_tag()
    {
        var members = await cluster.ReadAsync("members", "--tag", "worker");

        var member = Assert.Single(members.EnumerateArray());
        Assert.Equal(cluster.Second.Id.ToString(), member.GetProperty("id").GetString());
        Assert.Equal("a", member.GetProperty("metadata").GetProperty("zone").GetString());
    }

    [Fact]
    public async Task Watch_shows_a_new_tag_until_it_is_interrupted()
    {
        var run = cluster.Start("members", "--watch");
        await run.ShowsAsync(cluster.First.View.Local.Name);
        await cluster.First.AddTagAsync("late\e[31m", Token);
        await run.ShowsAsync("late?[31m"); // no terminal obeys it

        Assert.Equal(ExitCode.Success, (await run.InterruptAsync()).ExitCode);
        await cluster.First.RemoveTagAsync("late\e[31m", Token);
    }

    [Fact]
    public async Task Absent_cluster_is_explained()
    {
        await using var other = await GossipNode.StartAsync(
            new GossipOptions { ClusterName = cluster.Name + "-other", BindAddress = "127.0.0.1:0" }, cancellationToken: Token).InTime();
        var result = await new ToolRun(["members", "--cluster", cluster.Name, "--seed", other.View.Local.Address.ToString()]).EndAsync();

        Assert.Equal(ExitCode.Unavailable, result.ExitCode);
        Assert.Contains("Give both the same ClusterName", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'& web'", "members", "--tag", "& web")]
    [InlineData("Unrecognized command", "memers")]
    [InlineData("'soon' is not a valid duration", "members", "--timeout", "soon")]
    [InlineData("Gossip:Profile", "members", "--option", "Profile=Moon")]
    [InlineData("use NAME=VALUE", "members", "--option", "Profile")]
    [InlineData("absent.json", "members", "--config", "absent.json")]
    public async Task Wrong_arguments_are_refused(string problem, params string[] arguments)
    {
        var result = await new ToolRun(arguments).EndAsync();

        Assert.Equal((ExitCode.Usage, ""), (result.ExitCode, result.Output));
        Assert.Contains(problem, result.Error, StringComparison.Ordinal);
    }
}
