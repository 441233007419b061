using System.Runtime.InteropServices;
using Gossip.Security;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Xunit;
using static Orleans.Clustering.Gossip.GrainConnections;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The two guards of a connection, over pipes and in virtual time.</summary>
[Virtual]
public sealed class ConnectionGuardTests
{
    private const int Seeds = 300;

    private static readonly RingKey[] Keys = [.. Enumerable.Range(1, 3).Select(static number => new RingKey([.. Enumerable.Repeat((byte)number, 32)]))];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Drawn_ends_connect_only_as_their_levels_and_keys_allow()
    {
        HashSet<(GrainConnections, bool)> covered = [];
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var (dialer, listener) = (Draw(random), Draw(random));
            using var wire = new PlayedWire(seed);

            await ConnectAsync(dialer, listener, wire);

            var level = dialer.Level < listener.Level ? dialer.Level : listener.Level;
            var isAllowed = level == Open
                ? AllowsOpen(dialer) && AllowsOpen(listener)
                : listener.Keys.Contains(dialer.Keys.Primary!.Fingerprint) && listener.ClusterId == dialer.ClusterId;
            Assert.True(isAllowed == dialer.GotCall && isAllowed == listener.GotCall, $"Seed {seed}: the connection should be allowed: {isAllowed}.");
            Assert.True(isAllowed || !new[] { dialer, listener }.Any(static end => end.WasReached && !AllowsOpen(end)), $"Seed {seed} has reached Orleans.");
            var isReadable = CollectionsMarshal.AsSpan(wire.SentByDialer).IndexOf(PlayedEnd.Call) >= 0;
            Assert.True(!isAllowed || isReadable == (level != Encrypted), $"Seed {seed}: a call at the level {level} is readable: {isReadable}.");
            covered.Add((level, isAllowed));
        }

        Assert.Equal(6, covered.Count);

        static bool AllowsOpen(PlayedEnd end) => end.Level == Open || end.KnowsOpenSilo;
    }

    [Fact]
    public async Task Changed_byte_never_lowers_an_encrypted_connection()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var (dialer, listener) = (new PlayedEnd(Encrypted, Keys[0]), new PlayedEnd(Encrypted, Keys[0]));
            using var wire = new PlayedWire(seed);
            wire.Damage = (seed % 2 == 0 ? wire.SentByDialer : wire.SentByListener, seed / 2);
            using var orleansGivesUp = VirtualRun.TimeOfTest.CreateTimer(_ => wire.Dispose(), null, 3 * PlayedEnd.Timeout, Timeout.InfiniteTimeSpan);

            await ConnectAsync(dialer, listener, wire);

            byte[] sent = [.. wire.SentByDialer, .. wire.SentByListener];
            Assert.True(sent.IndexOf(PlayedEnd.Call) < 0, $"Seed {seed} has sent a call without TLS.");
        }
    }

    [Fact]
    public async Task Recorded_dialer_is_refused_when_it_is_replayed()
    {
        using var recorded = new PlayedWire(1);
        var first = new PlayedEnd(Authenticated, Keys[0]);
        await ConnectAsync(new PlayedEnd(Authenticated, Keys[0]), first, recorded);
        var listener = new PlayedEnd(Authenticated, Keys[0]);
        using var wire = new PlayedWire(2);

        await wire.Dialer.Transport.Output.WriteAsync(recorded.SentByDialer.ToArray(), Token);
        await listener.ListenAsync(wire.Listener).InTime();

        Assert.Equal((true, false), (first.GotCall, listener.WasReached));
    }

    [Fact]
    public async Task Random_bytes_reach_nothing_and_are_logged_at_a_limited_rate()
    {
        var listener = new PlayedEnd(Authenticated, Keys[0]);

        await Task.WhenAll(Enumerable.Range(0, Seeds).Select(async seed =>
        {
            var random = new Random(seed);
            using var wire = new PlayedWire(seed);
            var bytes = new byte[random.Next(1, 3000)];
            random.NextBytes(bytes);
            if (seed % 2 == 0)
            {
                await HandshakeFrames.WriteAsync(wire.Dialer.Transport.Output, KeyProof.Offer([]), Token);
                await HandshakeFrames.WriteAsync(wire.Dialer.Transport.Output, bytes[..Math.Min(bytes.Length, seed)], Token);
            }

            await wire.Dialer.Transport.Output.WriteAsync(bytes, Token);
            await listener.ListenAsync(wire.Listener).InTime();
        }));

        Assert.False(listener.WasReached);
        Assert.Equal(5, listener.Log.Count("Refused a connection from 192.0.2.7:4711"));
    }

    [Fact]
    public async Task Peer_that_speaks_TLS_is_told_from_one_without_the_key()
    {
        var listener = new PlayedEnd(Authenticated, Keys[0]);
        using var wire = new PlayedWire(1);

        await wire.Dialer.Transport.Output.WriteAsync(new byte[] { 22, 3, 1, 1, 0, 1 }, Token);
        await listener.ListenAsync(wire.Listener).InTime();

        Assert.Equal((1, 0), (listener.Log.Count("Call UseTls on both sides"), listener.Log.Count("key")));
    }

    [Fact]
    public async Task Flood_is_refused_before_the_timeout()
    {
        var listener = new PlayedEnd(Authenticated, Keys[0]);
        using var wire = new PlayedWire(1);
        var start = VirtualRun.TimeOfTest.GetTimestamp();

        await wire.Dialer.Transport.Output.WriteAsync(new byte[100_000], Token);
        await listener.ListenAsync(wire.Listener).InTime();

        Assert.InRange(wire.SentByDialer.Count, HandshakeFrames.MaxSize, 50_000);
        Assert.True(VirtualRun.TimeOfTest.GetElapsedTime(start) < PlayedEnd.Timeout);
    }

    [Fact]
    public async Task Silent_peer_is_closed_after_the_timeout_and_a_health_check_is_not_logged()
    {
        var listener = new PlayedEnd(Authenticated, Keys[0]);
        using var silent = new PlayedWire(1);
        var start = VirtualRun.TimeOfTest.GetTimestamp();
        var waiting = listener.ListenAsync(silent.Listener);

        using var check = new PlayedWire(2);
        check.Dialer.Abort();
        await listener.ListenAsync(check.Listener).InTime();
        using var ordinary = new PlayedWire(3);
        await ConnectAsync(new PlayedEnd(Authenticated, Keys[0]), listener, ordinary);
        Assert.Equal((true, false), (listener.GotCall, silent.IsClosed));
        Assert.Empty(listener.Log.Lines);

        await waiting.InTime();
        Assert.Equal(PlayedEnd.Timeout, VirtualRun.TimeOfTest.GetElapsedTime(start));
        Assert.Contains("no request in time", Assert.Single(listener.Log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unproven_connection_waits_for_the_news_of_an_open_silo_and_ends_after_the_last_one(bool isDialerOpen)
    {
        var (open, guarded) = (new PlayedEnd(Open) { Stays = true }, new PlayedEnd(Encrypted, Keys[0]) { Stays = true });
        using var wire = new PlayedWire(1);
        var running = isDialerOpen ? ConnectAsync(open, guarded, wire) : ConnectAsync(guarded, open, wire);

        await PassAsync(TimeSpan.FromSeconds(2));
        Assert.False(guarded.WasReached);
        guarded.KnowsOpenSilo = true;
        await PassAsync(TimeSpan.FromSeconds(60));
        Assert.Equal((true, true, false), (open.GotCall, guarded.GotCall, wire.IsClosed));

        guarded.KnowsOpenSilo = false;
        await PassAsync(UnprovenConnections.Grace - TimeSpan.FromMilliseconds(1));
        Assert.False(wire.IsClosed);
        await running;
        Assert.Contains("has not proved the cluster's key", Assert.Single(guarded.Log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Messages_keep_their_bytes_and_may_grow()
    {
        var (dialer, listener) = (new KeyProof(Encrypted, "shop"), new KeyProof(Authenticated, "shop"));
        var nonce = new byte[KeyProof.NonceSize];
        var challenge = listener.Challenge(nonce);
        var response = dialer.Respond(challenge, Keys[0], nonce);
        var confirmation = listener.Confirm(challenge, response, Keys[0]);

        Assert.Equal("07676f737369702f31", Convert.ToHexStringLower(KeyProof.Offer([7])));
        Assert.Equal("676f737369702f3101" + new string('0', 64), Convert.ToHexStringLower(challenge));
        Assert.Equal("d8528fa67eda4101901de072bbae17c1f45fe7ae87f52dda4991ba670ff5166502" + new string('0', 64), Convert.ToHexStringLower(response));
        Assert.Equal("9e90deb94014bac96bef040355c915c1814ee6ba67a460cf995f2f539fc52c9a", Convert.ToHexStringLower(confirmation));

        var later = new KeyProof((GrainConnections)3, "shop");
        byte[] longer = [.. nonce, 1, 2, 3];
        Assert.Equal(Authenticated, listener.CheckResponse(challenge, later.Respond(challenge, Keys[0], longer), KeyRing.Empty.With(Keys[0]))?.Level);
        challenge = later.Challenge(longer);
        response = dialer.Respond(challenge, Keys[0], nonce);
        Assert.Equal(Encrypted, dialer.CheckConfirmation(challenge, response, [.. later.Confirm(challenge, response, Keys[0]), 1], Keys[0])?.Level);
    }

    private static PlayedEnd Draw(Random random)
    {
        var keys = Keys.ToArray();
        random.Shuffle(keys);
        return new((GrainConnections)random.Next(3), keys[..random.Next(1, 4)])
        {
            KnowsOpenSilo = random.Next(2) == 0,
            ClusterId = random.Next(10) == 0 ? "other" : "shop",
        };
    }

    private static Task ConnectAsync(PlayedEnd dialer, PlayedEnd listener, PlayedWire wire) =>
        Task.WhenAll(dialer.DialAsync(wire.Dialer), listener.ListenAsync(wire.Listener)).InTime();

    private static Task PassAsync(TimeSpan time) => Task.Delay(time, VirtualRun.TimeOfTest, Token);
}
