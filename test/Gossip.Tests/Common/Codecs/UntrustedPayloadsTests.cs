using Gossip.Codecs;
using MessagePack;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Payloads that are made to harm a node.</summary>
public sealed class UntrustedPayloadsTests
{
    private const int Large = 4 * 1024 * 1024;
    private const int Keys = 50_000;

    [Fact]
    public void Changed_settings_for_trusted_data_are_protected()
    {
        Assert.Equal((true, 10), Of(MessagePackSecurity.TrustedData.WithMaximumObjectGraphDepth(10)));
        Assert.Equal((true, 64), Of(MessagePackSecurity.TrustedData.WithHashCollisionResistant(true)));

        static (bool, int) Of(MessagePackSecurity chosen)
        {
            var security = UntrustedPayloads.GetSecurity(MessagePackSerializerOptions.Standard.WithSecurity(chosen), 64);
            return (security.HashCollisionResistant, security.MaximumObjectGraphDepth);
        }
    }

    /// <summary>They would be over 400 MB.</summary>
    [Theory]
    [InlineData((byte)0x80)]
    [InlineData((byte)0x90)]
    [Long(IsPatient = true)]
    public void Millions_of_empty_objects_are_refused_before_allocation(byte empty)
    {
        var payload = Wrap(Enumerable.Repeat(new[] { empty }, Large));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Contains(
            "MiB",
            Assert.Throws<PayloadException>(() => MessagePackCodec.Default.Deserialize<List<Dictionary<string, int>>>(payload)).Message,
            StringComparison.Ordinal);
        Assert.Throws<PayloadException>(() => MessagePackCodec.Default.Deserialize<object>(payload));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Large);
    }

    [Fact]
    [Slow]
    public void Half_a_million_small_objects_are_accepted()
    {
        List<Pair> pairs = [.. Enumerable.Range(0, 500_000).Select(static i => new Pair { X = i & 1 })];
        Assert.Equal(pairs, MessagePackCodec.Default.Deserialize<List<Pair>>(MessagePackCodec.Default.Serialize(pairs)));
        int[][] arrays = [.. pairs.Select(static pair => new[] { pair.X, 1 })];
        Assert.Equal(arrays.Length, MessagePackCodec.Default.Deserialize<int[][]>(MessagePackCodec.Default.Serialize(arrays)).Length);
    }

    /// <summary>With the hash codes of .NET each of these keys has the code 0, and reading them would take minutes.</summary>
    [Fact]
    public void Integer_keys_with_the_same_NET_hash_code_are_all_read()
    {
        long[] keys = [.. Enumerable.Range(0, Keys).Select(static i => ((long)i << 32) | (uint)i)];
        Assert.All(keys, static key => Assert.Equal(0, key.GetHashCode()));
        var payload = MessagePackCodec.Default.Serialize(keys);
        Assert.Equal(Keys, MessagePackCodec.Default.Deserialize<HashSet<long>>(payload).Count);
        var map = MessagePackCodec.Default.Serialize(
            keys.Select(static key => KeyValuePair.Create(key, 1))
                .ToDictionary(EqualityComparer<long>.Create(static (x, y) => x == y, static key => (int)key)));
        Assert.Equal(Keys, MessagePackCodec.Default.Deserialize<Dictionary<long, int>>(map).Count);
        Assert.Equal(Keys, ((Dictionary<object, object?>)MessagePackCodec.Default.Deserialize<object>(map)).Count);
    }

    [Fact]
    public void Other_keys_are_refused_when_too_many_share_a_hash_code()
    {
        TimeSpan[] aimed = [.. Enumerable.Range(0, Keys).Select(static i => new TimeSpan(((long)i << 32) | (uint)i))];
        Assert.Contains(
            "hash code",
            Assert.Throws<PayloadException>(() => MessagePackCodec.Default.Deserialize<HashSet<TimeSpan>>(MessagePackCodec.Default.Serialize(aimed))).Message,
            StringComparison.Ordinal);
        TimeSpan[] honest = [.. Enumerable.Range(0, Keys).Select(static i => new TimeSpan(i))];
        var set = MessagePackCodec.Default.Deserialize<HashSet<TimeSpan>>(MessagePackCodec.Default.Serialize(honest));
        Assert.All(honest, each => Assert.Contains(each, set));
    }

    private static byte[] Wrap(IEnumerable<byte[]> values)
    {
        byte[][] all = [.. values];
        return [0xdd, (byte)(all.Length >> 24), (byte)(all.Length >> 16), (byte)(all.Length >> 8), (byte)all.Length, .. all.SelectMany(static value => value)];
    }
}
