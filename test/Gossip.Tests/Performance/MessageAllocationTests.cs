using Gossip.Tests.Node;
using MessagePack;
using Xunit;

namespace Gossip.Tests.Performance;

/// <summary>A message of a fixed size, as applications send many.</summary>
[MessagePackObject]
public readonly record struct Tick([property: Key(0)] int Number, [property: Key(1)] double Price);

/// <summary>Small reliable messages between two nodes over real sockets.</summary>
[Collection(MeasuredAlone.Name)]
[Real]
public sealed class MessageAllocationTests
{
    private const int Type = 300;
    private const int Messages = 20_000;

    /// <summary>How many bytes a frame may allocate at both ends together. Many messages share one, unless the machine is busy.</summary>
    private const long FrameCost = 512;

    /// <summary>The array pool keeps some dozen buffers of a size. A busy machine could otherwise have hundreds of tiny frames under way.</summary>
    private const int MaxFramesUnderWay = 8;

    private const int Rounds = 8;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private int _handled;

    [Fact]
    public async Task Structure_is_posted_and_handled_without_allocation()
    {
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAsync(static options => options.MessageTypes.Register<Tick>(Type));
        var receiver = await cluster.AddAsync(static options => options.MessageTypes.Register<Tick>(Type));
        await cluster.FormedAsync();
        await cluster.QuietAsync();
        using var handler = receiver.Messages.HandleInline<Tick>((tick, _) => Volatile.Write(ref _handled, tick.Number));
        var sent = 0;
        PostAndAwait();
        PostAndAwait(); // until the hot methods were compiled again

        // The least, because the runtime allocates now and then.
        Assert.InRange(Enumerable.Range(0, Rounds).Min(_ => CountWithoutFrames()), long.MinValue, 0);

        long CountWithoutFrames()
        {
            var (frames, bytes) = (Frames(), GC.GetTotalAllocatedBytes(precise: true));
            PostAndAwait();
            bytes = GC.GetTotalAllocatedBytes(precise: true) - bytes;
            frames = Frames() - frames;
            TestContext.Current.TestOutputHelper?.WriteLine($"{bytes} bytes for {Messages} messages in {frames} frames");
            return bytes - (frames * FrameCost);
        }

        long Frames() => sender.Runtime.Sockets.Counters.FramesOut.Value;

        void PostAndAwait()
        {
            var arrived = Frames();
            for (var i = 0; i < Messages; i++)
            {
                var tick = new Tick(++sent, 1.5);
                for (var start = Environment.TickCount64; !sender.Messages.TryPost(receiver.Id, tick); Wait(start))
                {
                    // The lane is full.
                }

                if (Frames() - arrived >= MaxFramesUnderWay)
                {
                    AwaitHandled();
                    arrived = Frames();
                }
            }

            AwaitHandled();
        }

        void AwaitHandled()
        {
            for (var start = Environment.TickCount64; Volatile.Read(ref _handled) != sent; Wait(start))
            {
                // The last ones are on their way.
            }
        }
    }

    private static void Wait(long start)
    {
        if (Environment.TickCount64 - start > Patience.TotalMilliseconds)
        {
            Assert.Fail("The messages were not handled.");
        }

        Thread.Yield();
    }
}
