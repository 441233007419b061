using Gossip.Primitives;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests both sides of an HTTP session over a path that loses, repeats and refuses requests.</summary>
[Real]
public sealed class HttpLinkTests
{
    private const int Bytes = 700_000; // some requests' worth

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(0.2)]
    public async Task Bytes_arrive_complete_in_order_and_once(double trouble)
    {
        var sessions = new HttpSessions(static () => true, EchoAsync, TimeProvider.System);
        using var way = new BadWay(sessions, seed: 5, trouble);
        using var link = await OpenAsync(way);
        var bytes = new byte[Bytes];
        new Random(1).NextBytes(bytes);

        var reading = ReadToEndAsync(link);
        for (var at = 0; at < bytes.Length;)
        {
            var count = Math.Min(1 + (at * 2), bytes.Length - at);
            await link.SendAsync(bytes.AsMemory(at, count), Cancel).AsTask().InTime();
            at += count;
        }

        await link.CompleteAsync(Cancel).AsTask().InTime();
        Assert.Equal(bytes, await reading.InTime());
        Assert.Equal(trouble > 0, way.Troubles > 0);
        if (trouble == 0)
        {
            await Awaiting.UntilAsync(() => sessions.Count == 0); // both sides ended, and each knows it of the other
        }
    }

    [Fact]
    public async Task Dropped_link_ends_on_the_other_side()
    {
        var end = new TaskCompletionSource<Exception?>();
        var sessions = new HttpSessions(
            static () => true, async link => end.SetResult(await Record.ExceptionAsync(() => ReadToEndAsync(link))), TimeProvider.System);
        using var way = new BadWay(sessions, seed: 1, trouble: 0);
        var link = await OpenAsync(way);
        link.Dispose();
        Assert.IsType<IOException>(await end.Task.InTime());
        await Awaiting.UntilAsync(() => sessions.Count == 0);
    }

    [Fact]
    public async Task Link_dropped_by_the_server_fails_without_retries()
    {
        var sessions = new HttpSessions(static () => true, static _ => Task.CompletedTask, TimeProvider.System);
        using var way = new BadWay(sessions, seed: 1, trouble: 0);
        using var link = await OpenAsync(way);
        await Assert.ThrowsAsync<LinkRefusedException>(async () => await link.ReceiveAsync(new byte[1], Cancel).AsTask().InTime());
        await Assert.ThrowsAsync<LinkRefusedException>(async () => await link.SendAsync(new byte[1], Cancel).AsTask().InTime());
    }

    [Fact]
    public async Task Idle_client_keeps_its_session_alive()
    {
        var clock = new TestClock();
        var sessions = new HttpSessions(static () => true, EchoAsync, clock);
        using var way = new BadWay(sessions, seed: 1, trouble: 0);
        using var link = await OpenAsync(way, clock);
        clock.Advance(HttpTiming.HoldTimeout);
        await Awaiting.UntilAsync(() => way.Answers == 2);
        clock.Advance(HttpTiming.SessionTimeout - TimeSpan.FromSeconds(1));
        await link.SendAsync(new byte[3], Cancel).AsTask().InTime();
        Assert.Equal(3, await link.ReceiveAsync(new byte[8], Cancel).AsTask().InTime());
    }

    private static async Task<HttpLink> OpenAsync(HttpMessageHandler way, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        var exchange = new HttpExchange(new HttpMessageInvoker(way, disposeHandler: false), new Uri("http://127.0.0.1/"), null, time);
        while (true)
        {
            try
            {
                return await HttpLink.OpenAsync(exchange, NodeEndpoint.NotListening, time, Cancel);
            }
            catch (IOException)
            {
                // The dialling side repeats a failed dial.
            }
        }
    }

    private static async Task EchoAsync(IByteLink link)
    {
        var buffer = new byte[10_000];
        while (await link.ReceiveAsync(buffer, CancellationToken.None) is > 0 and var count)
        {
            await link.SendAsync(buffer.AsMemory(0, count), CancellationToken.None);
        }

        await link.CompleteAsync(CancellationToken.None);
    }

    private static async Task<byte[]> ReadToEndAsync(IByteLink link)
    {
        using var all = new MemoryStream();
        var buffer = new byte[10_000];
        while (await link.ReceiveAsync(buffer, CancellationToken.None) is > 0 and var count)
        {
            all.Write(buffer, 0, count);
        }

        return all.ToArray();
    }
}
