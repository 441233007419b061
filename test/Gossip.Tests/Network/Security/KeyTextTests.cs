using Gossip.Node;
using Gossip.Security;
using Gossip.Tests.Hostile;
using Xunit;

namespace Gossip.Tests.Security;

/// <summary>Tests the sizes, notations and ciphers of keys in text form.</summary>
public sealed class KeyTextTests
{
    private static readonly byte[] Bytes = [.. Enumerable.Range(0xa1, RingKey.Size).Select(value => (byte)value)];

    [Theory]
    [InlineData(16)]
    [InlineData(24)]
    [InlineData(32)]
    public void Key_of_each_aes_size_is_read_from_base64_and_hexadecimal(int size)
    {
        var bytes = Bytes[..size];
        foreach (var text in new[]
        {
            Convert.ToBase64String(bytes),
            Convert.ToHexString(bytes),
            Convert.ToHexStringLower(bytes),
            "aes-256-gcm:" + Convert.ToBase64String(bytes),
            "AES-256-GCM: " + Convert.ToHexString(bytes),
            $"\"{Convert.ToBase64String(bytes)}\"\n",
        })
        {
            var key = RingKey.Parse(text);
            Assert.Equal(bytes, key.Bytes.ToArray());
            Assert.Equal(GossipCipher.Aes256Gcm, key.Cipher);
            Assert.Empty(GossipOptionsValidator.Check(new GossipOptions { EncryptionKeys = { text } }));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(15)]
    [InlineData(17)]
    [InlineData(23)]
    [InlineData(25)]
    [InlineData(31)]
    [InlineData(33)]
    [InlineData(48)]
    public void Key_of_another_size_is_refused_with_the_allowed_sizes(int size)
    {
        var bytes = Enumerable.Range(0, size).Select(value => (byte)(value + 1)).ToArray();
        foreach (var text in new[] { Convert.ToBase64String(bytes), Convert.ToHexString(bytes) })
        {
            var error = Assert.Throws<GossipKeyException>(() => RingKey.Parse(text));
            Assert.Contains("16, 24 or 32 bytes", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("\n")]
    public void Missing_key_is_refused_with_the_places_to_check(string? text) =>
        Assert.Contains(
            "is empty, but needs 16, 24 or 32 bytes. If it comes from a variable",
            Assert.Throws<GossipKeyException>(() => RingKey.Parse(text)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void Same_bytes_with_another_cipher_are_another_key()
    {
        Ciphers.SkipWithout(GossipCipher.ChaCha20Poly1305);
        var aes = RingKey.Parse(Convert.ToHexString(Bytes));
        var chacha = RingKey.Parse("ChaCha20-Poly1305:" + Convert.ToHexString(Bytes));

        Assert.Equal(GossipCipher.ChaCha20Poly1305, chacha.Cipher);
        Assert.Equal(aes.Bytes.ToArray(), chacha.Bytes.ToArray());
        Assert.Equal((chacha.ToString(), chacha.Cipher), (GossipKeys.Describe("chacha20-poly1305:" + Convert.ToHexString(Bytes)).Id, chacha.Cipher));
        Assert.NotEqual(aes.Fingerprint, chacha.Fingerprint);
    }

    [Theory]
    [InlineData("aes-128-gcm:U0VDUkVUU0VDUkVUU0VDUg==")]
    [InlineData(":U0VDUkVUU0VDUkVUU0VDUg==")]
    [InlineData("U0VDUkVUU0VDUkVUU0VDUg==:aes")]
    public void Unknown_cipher_name_is_refused_and_the_error_hides_the_text(string text)
    {
        var error = Assert.Throws<GossipKeyException>(() => RingKey.Parse(text));
        Assert.Contains("chacha20-poly1305:", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("U0VD", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("128", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(GossipCipher.Aes256Gcm)]
    [InlineData(GossipCipher.ChaCha20Poly1305)]
    public void Generated_key_has_the_requested_cipher(GossipCipher cipher)
    {
        Ciphers.SkipWithout(cipher);
        var key = RingKey.Parse(GossipKeys.Generate(cipher));
        Assert.Equal(cipher, key.Cipher);
        Assert.Equal(RingKey.Size, key.Bytes.Length);
    }

    [Theory]
    [InlineData(GossipCipher.Aes256Gcm, "OpenSSL")]
    [InlineData(GossipCipher.ChaCha20Poly1305, "AES-256-GCM")]
    public void Unsupported_cipher_error_says_what_to_do(GossipCipher cipher, string remedy)
    {
        Assert.Null(SealCipher.FindProblem(cipher, isSupported: true));
        Assert.Contains(remedy, SealCipher.FindProblem(cipher, isSupported: false), StringComparison.Ordinal);
    }

    [Fact]
    public void Key_generation_refuses_an_unknown_cipher_number() =>
        Assert.Contains("cipher number 9", Assert.Throws<GossipKeyException>(() => GossipKeys.Generate((GossipCipher)9)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(SealPath.Datagram)]
    [InlineData(SealPath.Stream)]
    public void Key_ring_opens_packets_of_each_cipher_it_has_a_key_for(object path)
    {
        Ciphers.SkipWithout(GossipCipher.ChaCha20Poly1305);
        using var bench = new SealBench((SealPath)path);
        var chacha = "chacha20-poly1305:" + SealBench.Key;
        var plain = SealBench.Packet(Wire.GoldenPackets.A);
        var ring = SealBench.Ring(SealBench.Key, chacha);
        foreach (var key in new[] { SealBench.Key, chacha })
        {
            var packet = bench.Seal(plain, key);
            Assert.Equal(DecryptResult.Opened, bench.Open(packet, out var opened, ring));
            Assert.Equal(plain, opened);
        }

        // And a ring that has the bytes for the other cipher only does not guess.
        Assert.Equal(DecryptResult.UnknownKey, bench.Open(bench.Seal(plain, chacha), SealBench.Ring(SealBench.Key)));
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Key_parser_reads_or_refuses_any_text()
    {
        string[] seeds =
        [
            SealBench.Key,
            SealBench.OtherKey,
            "chacha20-poly1305:" + SealBench.Key,
            "aes-256-gcm: " + SealBench.OtherKey,
            Convert.ToHexString(Bytes.AsSpan(0, 24)),
        ];
        var taken = 0;
        foreach (var text in MutatedText.Of(seeds))
        {
            try
            {
                Assert.True(RingKey.IsValidSize(RingKey.Parse(text).Bytes.Length));
                taken++;
            }
            catch (GossipKeyException e)
            {
                Assert.True(text.Trim().Length < 16 || !e.Message.Contains(text.Trim(), StringComparison.Ordinal));
            }
        }

        Assert.True(taken > 100, $"{taken} keys");
    }
}
