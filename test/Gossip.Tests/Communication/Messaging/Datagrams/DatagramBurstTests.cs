using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Datagrams;

/// <summary>Full datagrams are unpacked on the thread of the handlers.</summary>
[Real]
public sealed class DatagramBurstTests
{
    private const int Blocking = 300, Quick = 301, Burst = 200;

    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Burst_reaches_another_handler_while_one_blocks_its_thread(bool isInline)
    {
        var cluster = new MessagingCluster { HoldsTime = true };
        var (a, b, handled) = (cluster.Add([]), cluster.Add([]), 0);
        a.Gathers = true; // so that messages share datagrams
        var (blocks, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        using var blocking = b.Messages.Handle(Blocking, (_, _) => Block(blocks, release.Task));
        using var quick = isInline ? b.Messages.HandleInline(Quick, (_, _) => Interlocked.Increment(ref handled)) : b.Messages.Handle(Quick, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });

        try
        {
            await SendAsync(Quick, Burst); // after quick calls, the handlers share one thread
            await cluster.RunUntil(() => Volatile.Read(ref handled) == Burst).InTime();

            await SendAsync(Blocking, 1);
            await SendAsync(Quick, Burst);
            await cluster.RunUntil(() => blocks.Task.IsCompleted && Volatile.Read(ref handled) == 2 * Burst).InTime();

            await SendAsync(Quick, Burst); // begins when the thread is already blocked
            await cluster.RunUntil(() => Volatile.Read(ref handled) == 3 * Burst).InTime();
            Assert.InRange(cluster.Network.Datagrams, 1, 3 * Burst / 8); // full datagrams, or the burst took another path
        }
        finally
        {
            release.SetResult();
        }

        async Task SendAsync(int type, int count)
        {
            for (var i = 0; i < count; i++)
            {
                await a.Messages.SendAsync(Target.Node(b.Id), type, MessagePayload.FromBytes(new byte[100]), BestEffort, Token);
            }
        }
    }

    private static ValueTask Block(TaskCompletionSource begun, Task until)
    {
        begun.SetResult();
        until.Wait(CancellationToken.None);
        return default;
    }
}
