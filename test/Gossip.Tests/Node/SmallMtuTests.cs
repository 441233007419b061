using System.Collections.Concurrent;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Nodes with default options on IPv6 with an MTU of 1280, where fragments are dropped.</summary>
[Real]
public sealed class SmallMtuTests
{
    private const int Type = MessageTypeNumber.FirstUser;
    private const int Burst = 50;

    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Long]
    public Task Messages_of_all_sizes_arrive() => NetworkNamespace.RunAsync(
        typeof(SmallMtuTests),
        nameof(With_a_small_mtu),
        "ip link set lo mtu 1280 && ip6tables --wait --table mangle --append PREROUTING --match frag --jump DROP");

    internal static async Task With_a_small_mtu()
    {
        await SendAllSizesAsync(isSealed: false);
        await SendAllSizesAsync(isSealed: true);
    }

    private static async Task SendAllSizesAsync(bool isSealed)
    {
        NetworkNamespace.Enter();
        string[] keys = isSealed ? [GossipKeys.Generate()] : [];
        await using var cluster = new LocalCluster(options =>
        {
            (options.BindAddress, options.Messaging.BroadcastWindow) = ("[::1]:0", TimeSpan.Zero); // no repair, which would hide a lost datagram
            Array.ForEach(keys, options.EncryptionKeys.Add);
        });
        await cluster.FormAsync(2);
        var (from, to) = (cluster[0], cluster[1]);
        ConcurrentQueue<int> heard = [];
        using var handler = to.Messages.Handle(Type, (context, _) =>
        {
            heard.Enqueue(context.ReadText().Length);
            return default;
        });

        // Small messages fill shared datagrams. The larger ones pass the limit of a datagram byte by byte.
        int[] sizes = [.. Enumerable.Repeat(128, 1000), .. Enumerable.Range(1000, 400)];
        await SendAsync(Target.Node(to.Id), sizes);
        await SendAsync(Target.All, [.. Enumerable.Range(0, Burst).Select(static i => 1000 + (8 * i))]);
        await from.UpdateAsync(static update => update.Set("large", new string('x', 1200)), Token);
        await Awaiting.UntilAsync(() => LocalCluster.Sees(to, from).Metadata.TryGet("large", out string? _));

        async Task SendAsync(Target target, int[] sizes)
        {
            foreach (var burst in sizes.Chunk(Burst)) // a burst fits the receiver's socket buffer
            {
                heard.Clear();
                foreach (var size in burst)
                {
                    await from.Messages.SendAsync(target, Type, MessagePayload.FromText(new string('x', size)), BestEffort, Token);
                }

                await Awaiting.UntilAsync(() => heard.Count == burst.Length);
                Assert.Equal(burst, heard.Order());
            }
        }
    }
}
