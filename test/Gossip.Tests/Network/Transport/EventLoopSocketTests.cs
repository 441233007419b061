using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

[Real]
public sealed class EventLoopSocketTests
{
    private const string Setting = "GOSSIP_TEST_WATCHED_SOCKET";
    private const int Pings = 100;

    [Fact]
    public async Task Reading_returns_to_the_thread_pool_when_that_has_caught_up()
    {
        var (exitCode, output) = await ChildTest.RunAsync(typeof(EventLoopSocketTests), nameof(Process_whose_pool_is_starved_for_a_while), (Setting, "1"));
        Assert.True(exitCode == 0, output);
    }

    [Fact]
    public void Idle_connection_is_kept_alive_as_those_of_Orleans_are()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(listener.LocalEndpoint);

        using var watched = new EventLoopSocket(socket);

        Assert.NotEqual(0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(90, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    internal static async Task Process_whose_pool_is_starved_for_a_while()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(listener.LocalEndpoint);
        using var watched = new EventLoopSocket(listener.AcceptSocket());
        var answering = new Strand(Scheduler.OwnThreads).Start(() => AnswerAsync(watched));

        await StarvedPool.OnOwnThreadAsync(() =>
        {
            using (new StarvedPool())
            {
                Assert.Equal(0, Enumerable.Range(0, Pings).Sum(_ => Ping(client)));
            }

            // Not all, because on a busy machine the pool is late now and then.
            Assert.InRange(Enumerable.Range(0, Pings).Sum(_ => PingAfterThePoolHasCaughtUp(client)), Pings * 3 / 4, Pings);
        });
        client.Shutdown(SocketShutdown.Send);
        await answering;
    }

    /// <summary>Answers each byte with 1 if a thread of the pool has read it, otherwise with 0.</summary>
    private static async Task AnswerAsync(EventLoopSocket socket)
    {
        var buffer = new byte[2];
        while (await socket.ReceiveAsync(buffer, CancellationToken.None).ConfigureAwait(false) > 0)
        {
            buffer[0] = Convert.ToByte(Thread.CurrentThread.IsThreadPoolThread);
            await socket.SendAsync(buffer.AsMemory(0, 1), CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static int PingAfterThePoolHasCaughtUp(Socket client)
    {
        var caughtUp = new TaskCompletionSource();
        ThreadPool.QueueUserWorkItem(_ => caughtUp.SetResult());
        caughtUp.Task.Wait();
        return Ping(client);
    }

    private static int Ping(Socket client)
    {
        Thread.Sleep(1); // the next receive waits meanwhile, instead of finding its byte at once
        var buffer = new byte[1];
        client.Send(buffer);
        client.Receive(buffer);
        return buffer[0];
    }
}
