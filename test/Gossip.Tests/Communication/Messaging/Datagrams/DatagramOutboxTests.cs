using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Messaging.Datagrams;

[Virtual]
public sealed class DatagramOutboxTests
{
    private const int Type = 300;

    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Each burst is small enough for the smallest usual receive buffer, so that loopback loses nothing.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Real]
    public async Task Bursts_of_several_threads_arrive_whole_over_real_sockets(bool isEncrypted)
    {
        const int Threads = 3, Bursts = 20, Burst = 16;
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAloneAsync(Configure);
        var receiver = await cluster.JoinAsync(sender, Configure);
        using var arrived = new SemaphoreSlim(0);
        var damaged = 0;
        using var handler = receiver.Messages.HandleInline(Type, (bytes, _) =>
        {
            damaged += bytes.ContainsAnyExcept((byte)bytes.Length) ? 1 : 0;
            arrived.Release();
        });

        for (var burst = 0; burst < Bursts; burst++)
        {
            await Task.WhenAll(Enumerable.Range(0, Threads).Select(thread => Task.Run(() => SendAsync(size: 200 + (10 * thread) + burst), Token)));
            for (var i = 0; i < Threads * Burst; i++)
            {
                Assert.True(await arrived.WaitAsync(TimeSpan.FromSeconds(30), Token), $"Message {i} of burst {burst} is missing.");
            }
        }

        Assert.Equal((0, 0), (damaged, arrived.CurrentCount));

        void Configure(GossipOptions options)
        {
            if (isEncrypted)
            {
                options.EncryptionKeys.Add(Convert.ToBase64String(new byte[32]));
            }
        }

        async Task SendAsync(int size)
        {
            var payload = MessagePayload.FromBytes(Enumerable.Repeat((byte)size, size).ToArray());
            for (var i = 0; i < Burst; i++)
            {
                Assert.True((await sender.Messages.SendAsync(Target.Node(receiver.Id), Type, payload, BestEffort, Token)).Succeeded);
            }
        }
    }

    [Fact]
    [Real]
    public async Task Message_reaches_a_node_that_left_and_joined_again()
    {
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAloneAsync();
        var receiver = await cluster.JoinAsync(sender);
        using var arrived = new SemaphoreSlim(0);
        using var handler = receiver.Messages.HandleInline(Type, (_, _) => arrived.Release());
        await SendAndAwaitAsync();

        await receiver.LeaveAsync(Token);
        await receiver.JoinAsync([sender.Address()], Token);
        await sender.WaitForViewAsync(view => view.Find(receiver.Id) is { IsPresent: true } member && member.Instance == receiver.Instance, Token);

        await SendAndAwaitAsync();

        async Task SendAndAwaitAsync()
        {
            await sender.Messages.SendAsync(Target.Node(receiver.Id), Type, MessagePayload.Empty, BestEffort, Token);
            Assert.True(await arrived.WaitAsync(TimeSpan.FromSeconds(30), Token));
        }
    }

    [Fact]
    public async Task Stopping_node_sends_the_collected_messages()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        a.Gathers = true;
        await a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.Empty, BestEffort, Token);
        await a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.Empty, BestEffort, Token);
        Assert.Equal(1, cluster.Network.Datagrams);

        await a.Messages.Service.DrainAsync(Token);

        Assert.Equal(2, cluster.Network.Datagrams);
    }
}
