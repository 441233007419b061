using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Gossip.Simulation.Messages;

namespace Gossip.World;

/// <summary>Sends streams of known bytes between nodes. Each reader must get all bytes in order, or an error.</summary>
internal sealed class Uploads(NodeWorld world, Deliveries deliveries)
{
    public const int Type = 210;
    public const string Exact = "stream-exact";
    private const string SizeHeader = "size";
    private const string SeedHeader = "seed";
    private const int Primes = 251;
    private const int LargestWrite = 40_000;
    private const int SlowEvery = 8;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(300);

    private int _seeds;

    /// <summary>The number of stream ends that are still in use.</summary>
    public int Open { get; private set; }

    public async Task SendAsync(GossipNode from, NodeId to, int size)
    {
        var seed = ++_seeds;
        Open++;
        try
        {
            var headers = new Dictionary<string, string>
            {
                [SizeHeader] = size.ToString(CultureInfo.InvariantCulture),
                [SeedHeader] = seed.ToString(CultureInfo.InvariantCulture),
            };
            await using var stream = await from.Streams.OpenAsync(to, Type, new StreamOptions { Headers = headers }).ConfigureAwait(false);
            for (var sent = 0; sent < size;)
            {
                var part = Math.Min(size - sent, 1 + world.Random.Next(LargestWrite));
                var memory = stream.Output.GetMemory(part).Span;
                for (var i = 0; i < part; i++)
                {
                    memory[i] = ByteAt(seed, sent + i);
                }

                stream.Output.Advance(part);
                sent += part;
                var flush = stream.Output.FlushAsync();
                world.Counts.Count(Happening.StreamWaited, flush.IsCompleted ? 0 : 1);
                await flush.ConfigureAwait(false);
            }

            await stream.Output.CompleteAsync().ConfigureAwait(false);
            var answer = await stream.Input.ReadAtLeastAsync(sizeof(int)).ConfigureAwait(false);
            if (answer.Buffer.Length != sizeof(int) || BinaryPrimitives.ReadInt32LittleEndian(answer.Buffer.ToArray()) != size)
            {
                deliveries.Break(Exact, $"the writer of stream {seed} reads an answer of {answer.Buffer.Length} bytes, which is not the one that was written");
            }

            world.Counts.Count(Happening.StreamWhole);
        }
        catch (Exception e) when (e is GossipException or StreamAbortedException)
        {
            world.Counts.Count(Happening.StreamAborted);
        }
        finally
        {
            Open--;
        }
    }

    public async Task ReceiveAsync(GossipStream stream, CancellationToken token)
    {
        var size = int.Parse(stream.Headers[SizeHeader], CultureInfo.InvariantCulture);
        var seed = int.Parse(stream.Headers[SeedHeader], CultureInfo.InvariantCulture);
        var read = 0;
        Open++;
        try
        {
            while (true)
            {
                var result = await stream.Input.ReadAsync(token).ConfigureAwait(false);
                foreach (var segment in result.Buffer)
                {
                    foreach (var value in segment.Span)
                    {
                        if (value != ByteAt(seed, read++))
                        {
                            deliveries.Break(Exact, $"byte {read - 1} of stream {seed} is not the one that was written");
                        }
                    }
                }

                stream.Input.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                {
                    break;
                }

                if (world.Random.Next(SlowEvery) == 0)
                {
                    await Task.Delay(world.Between(TimeSpan.Zero, LongestPause), world.Time, token).ConfigureAwait(false);
                }
            }

            if (read != size)
            {
                deliveries.Break(Exact, $"stream {seed} ends without an error after {read} of {size} bytes");
            }

            var answer = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(answer, read);
            await stream.Output.WriteAsync(answer, token).ConfigureAwait(false);
        }
        finally
        {
            Open--;
        }
    }

    private static byte ByteAt(int seed, int position) => (byte)((((seed * Primes) + position) % Primes) ^ (position / Primes));
}
