using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>A cluster behaves the same over each transport.</summary>
[Real]
public sealed class TransportChoiceTests
{
    private const int Type = MessageTypeNumber.FirstUser;
    private const int ManyBytes = 1024 * 1024;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Ways.All), MemberType = typeof(Ways))]
    public async Task Nodes_join_and_exchange_messages_over_each_transport(Way way)
    {
        await using var cluster = new LocalCluster(options => way.Apply(options));
        var first = await cluster.AddAsync();
        var second = await cluster.AddAsync(options => options.Tags.Add("second"));
        var third = await cluster.AddAsync();
        await cluster.FormedAsync();
        await cluster.UntilAllAsync(node => LocalCluster.Sees(node, second).HasTag("second"));

        var heard = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        second.Messages.Handle(Type, static (_, _) => default);
        third.Messages.Handle(Type + 1, (_, _) =>
        {
            heard.TrySetResult();
            return default;
        });
        second.Messages.HandleRequest(Type, static (context, _) => ValueTask.FromResult(MessagePayload.FromText("re: " + context.ReadText())));
        second.Streams.Handle(Type, static async (stream, token) =>
        {
            await stream.Input.CopyToAsync(stream.Output, token);
            await stream.Output.CompleteAsync();
        });

        var sent = await first.Messages.SendAsync(Target.Tag("second"), Type, MessagePayload.FromText("hello"), cancellationToken: Token);
        Assert.True(sent.Succeeded, string.Join(", ", sent.Targets));
        await second.Messages.SendAsync(Target.All, Type + 1, MessagePayload.FromText("hello"), new SendOptions { Delivery = Delivery.BestEffort }, Token);
        await heard.Task.InTime();
        Assert.Equal(
            "re: there?",
            (await third.Messages.RequestAsync(second.Id, Type, MessagePayload.FromText("there?"), cancellationToken: Token)).ReadText());
        await EchoAsync(first, second);
    }

    [Theory]
    [MemberData(nameof(Ways.All), MemberType = typeof(Ways))]
    public async Task Killed_node_is_detected_and_can_restart(Way way)
    {
        await using var cluster = new LocalCluster(options => way.Apply(options));
        var first = await cluster.AddAsync();
        await cluster.AddAsync();
        var victim = await cluster.AddAsync();
        await cluster.FormedAsync();
        await cluster.KillAsync(victim);
        await cluster.UntilAllAsync(node => LocalCluster.Sees(node, victim).State == MemberState.Dead);

        var successor = await cluster.AddAsync(options => options.BindAddress = LocalCluster.Address(victim));
        await cluster.FormedAsync();
        Assert.Equal(victim.Id, successor.Id);

        await successor.LeaveAsync(Token);
        await Awaiting.UntilAsync(() => LocalCluster.Sees(first, successor).State == MemberState.Left);
    }

    private static async Task EchoAsync(GossipNode from, GossipNode to)
    {
        var bytes = new byte[ManyBytes];
        new Random(1).NextBytes(bytes);
        await using var stream = await from.Streams.OpenAsync(to.Id, Type, cancellationToken: Token);
        var writing = WriteAsync();
        using var back = new MemoryStream();
        await stream.Input.CopyToAsync(back, Token);
        await writing;
        Assert.Equal(bytes, back.ToArray());

        async Task WriteAsync()
        {
            await stream.Output.WriteAsync(bytes, Token);
            await stream.Output.CompleteAsync();
        }
    }
}
