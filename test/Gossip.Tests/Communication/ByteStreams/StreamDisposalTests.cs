using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Streams;

/// <summary>Tests the disposal of a stream handler's registration.</summary>
[Virtual]
public sealed class StreamDisposalTests
{
    private const int Type = 142;

    private static readonly TimeSpan Never = TimeSpan.FromMinutes(10);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Real]
    public async Task Disposal_refuses_new_streams_and_waits_for_open_ones(bool blocks)
    {
        await using var cluster = new LocalCluster();
        var (a, b) = await StartAsync(cluster, Never);
        var echo = b.Streams.Handle(Type, static (stream, token) => stream.Input.CopyToAsync(stream.Output, token));
        await using var open = await a.OpenAsync(b, Type);

        var disposal = blocks ? Task.Run(echo.Dispose, Token) : ((IAsyncDisposable)echo).DisposeAsync().AsTask();

        await Awaiting.UntilAsync(() => b.Streams.Handlers.Find(Type) is null);
        await Assert.ThrowsAsync<NoHandlerException>(() => a.OpenAsync(b, Type));
        Assert.False(disposal.IsCompleted);
        await GossipStreamTests.WriteAsync(open, [1, 2, 3]);
        Assert.Equal([1, 2, 3], await open.ReadAllAsync().InTime());
        await disposal.InTime();
    }

    [Fact]
    public async Task Call_that_disposes_its_handler_does_not_wait_for_itself()
    {
        await using var cluster = new LocalCluster();
        var (a, b) = await StartAsync(cluster, Never);
        IAsyncDisposable? once = null;
        once = (IAsyncDisposable)b.Streams.Handle(Type, (_, token) => once!.DisposeAsync().AsTask().WaitAsync(token));

        await using var open = await a.OpenAsync(b, Type);

        Assert.Empty(await open.ReadAllAsync().InTime());
    }

    [Fact]
    public async Task Disposal_ends_at_the_stop_timeout_and_leaves_the_stream_open()
    {
        await using var cluster = new LocalCluster();
        var (a, b) = await StartAsync(cluster, TimeSpan.FromMilliseconds(200));
        var echo = (IAsyncDisposable)b.Streams.Handle(Type, static (stream, token) => stream.Input.CopyToAsync(stream.Output, token));
        await using var open = await a.OpenAsync(b, Type);

        await echo.DisposeAsync().AsTask().InTime();

        await GossipStreamTests.WriteAsync(open, [1, 2, 3]);
        Assert.Equal([1, 2, 3], await open.ReadAllAsync().InTime());
    }

    private static async Task<(GossipNode A, GossipNode B)> StartAsync(LocalCluster cluster, TimeSpan stopTimeout)
    {
        var a = await cluster.AddAsync();
        var b = await cluster.AddAsync(options => options.StopTimeout = stopTimeout);
        await cluster.FormedAsync();
        return (a, b);
    }
}
