using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Security;

/// <summary>Tests key rotation on all members, started from one of them.</summary>
[Real]
public sealed class KeyRotationTests
{
    private const int Type = 300;
    private static readonly SendOptions Reliable = new() { Delivery = Delivery.Reliable, Timeout = TimeSpan.FromSeconds(30) };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(GossipCipher.Aes256Gcm)]
    [InlineData(GossipCipher.ChaCha20Poly1305)]
    public async Task Key_rotation_from_one_member_loses_no_message(GossipCipher cipher)
    {
        Ciphers.SkipWithout(cipher);
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(3);
        var (a, old, next) = (cluster[0], cluster[0].Keys.Primary!, (cipher == GossipCipher.Aes256Gcm ? "" : "chacha20-poly1305:") + SealBench.OtherKey);
        var handled = 0;
        foreach (var node in cluster.Nodes.Skip(1))
        {
            node.Messages.Handle(Type, (_, _) =>
            {
                Interlocked.Increment(ref handled);
                return ValueTask.CompletedTask;
            });
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var sent = 0;
        var traffic = Task.Run(
            async () =>
            {
                while (!stop.IsCancellationRequested)
                {
                    var result = await a.Messages.SendAsync(Target.All, Type, MessagePayload.FromText("on and on"), Reliable, Cancellation);
                    Assert.True(result.Succeeded, string.Join(", ", result.Targets));
                    Interlocked.Add(ref sent, result.Targets.Length);
                    await Task.Delay(1, Cancellation); // traffic, not load
                }
            },
            Cancellation);

        await MoreAsync();
        AllSucceeded(await cluster[1].Keys.AddEverywhereAsync(next, Cancellation));
        Assert.All(cluster.Nodes, node => Assert.Equal(old, node.Keys.Primary));
        await MoreAsync();
        AllSucceeded(await cluster[2].Keys.UseEverywhereAsync(next, cancellationToken: Cancellation));
        Assert.All(cluster.Nodes, node => Assert.NotEqual(old, node.Keys.Primary));
        await MoreAsync();
        var last = await a.Keys.RemoveEverywhereAsync(old, cancellationToken: Cancellation);
        AllSucceeded(last);
        await MoreAsync();
        await stop.CancelAsync();
        await traffic.InTime();

        Assert.Equal(sent, Volatile.Read(ref handled));
        Assert.All(last.Members, member => Assert.Equal(cipher, Assert.Single(member.Keys).Cipher));
        await Task.WhenAll(a.ProbesAsync(cluster[1]), cluster[1].ProbesAsync(cluster[2]), cluster[2].ProbesAsync(a));
        Assert.All(cluster.Nodes, node => Assert.Equal(cluster.Nodes.Count(), node.View.InState(MemberState.Alive).Count()));
        Assert.All(cluster.Nodes, node => Assert.Equal(0, node.Runtime.Counters.Deaths.Value));

        void AllSucceeded(KeyChangeResult result)
        {
            Assert.True(result.Succeeded, string.Join(", ", result.Failed));
            Assert.Equal(cluster.Nodes.Select(node => node.Id).Order(), result.Members.Select(member => member.Member.Id).Order());
        }

        // Waits until messages and probes were sent with the keys of this step.
        Task MoreAsync()
        {
            var until = Volatile.Read(ref sent) + 40;
            var heard = cluster.Nodes.Select(Heard).ToArray();
            return Awaiting.UntilAsync(() => traffic.IsCompleted
                || (Volatile.Read(ref sent) >= until && cluster.Nodes.Select(Heard).Zip(heard, (now, before) => now - before).All(more => more >= 4)));
        }

        static long Heard(GossipNode node) => node.Runtime.Sockets.Counters.DatagramsIn.Value;
    }

    [Fact]
    public async Task Key_change_is_refused_while_a_member_lacks_or_uses_the_key()
    {
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(3);
        var (a, b, old) = (cluster[0], cluster[1], cluster[0].Keys.Primary!);
        await Assert.ThrowsAsync<GossipKeyException>(() => a.Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation));
        a.Keys.Add(SealBench.OtherKey);
        b.Keys.Add(SealBench.OtherKey);

        var lacking = await Assert.ThrowsAsync<GossipKeyChangeException>(() => a.Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation));
        Assert.Equal(cluster[2].Instance, Assert.Single(lacking.Members).Member);
        Assert.Contains($"{cluster[2].Instance} lacks the key", lacking.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(SealBench.OtherKey, lacking.Message, StringComparison.Ordinal);
        Assert.All(cluster.Nodes, node => Assert.Equal(old, node.Keys.Primary));

        Assert.True((await b.Keys.AddEverywhereAsync(SealBench.OtherKey, Cancellation)).Succeeded);
        b.Keys.Use(SealBench.OtherKey);
        var inUse = await Assert.ThrowsAsync<GossipKeyChangeException>(() => a.Keys.RemoveEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation));
        Assert.Equal(b.Instance, Assert.Single(inUse.Members).Member);
        Assert.Contains(
            "is this node's primary key",
            (await Assert.ThrowsAsync<GossipKeyException>(() => a.Keys.RemoveEverywhereAsync(old, cancellationToken: Cancellation))).Message,
            StringComparison.Ordinal);

        // With force it succeeds. Nodes that seal with the key keep it.
        var forced = await a.Keys.RemoveEverywhereAsync(SealBench.OtherKey, force: true, Cancellation);
        Assert.Equal(b.Instance, Assert.Single(forced.Failed).Member);
        Assert.Equal(2, b.Keys.Ids.Count);
    }

    [Fact]
    public async Task Member_without_AllowKeyChanges_refuses_a_key_change()
    {
        var logs = new LogLines();
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(1);
        await cluster.JoinAsync(cluster[0], options => options.AllowKeyChanges = false, logs);
        var strict = cluster[1];

        var result = await cluster[0].Keys.AddEverywhereAsync(SealBench.OtherKey, Cancellation);
        Assert.Equal(strict.Instance, Assert.Single(result.Failed).Member);
        Assert.Contains("AllowKeyChanges", Assert.Single(result.Failed).Error!.Message, StringComparison.Ordinal);
        Assert.Single(strict.Keys.Ids);
        Assert.Contains("was refused", await logs.FirstAsync("asked this node to change its keys"), StringComparison.Ordinal);

        strict.Keys.Add(SealBench.OtherKey);
        var refused = await Assert.ThrowsAsync<GossipKeyChangeException>(
            () => cluster[0].Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation));
        Assert.Contains("does not allow changes", refused.Message, StringComparison.Ordinal);

        // The strict node may still change the keys of others, and lists its own.
        Assert.True((await strict.Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation)).Succeeded);
        var listed = await cluster[0].Keys.ListAsync(Cancellation);
        Assert.True(listed.Succeeded);
        Assert.Equal(listed.Members[0].Keys.Select(key => key.Fingerprint), listed.Members[1].Keys.Select(key => key.Fingerprint));
    }

    [Fact]
    public async Task Key_change_log_names_the_sender_and_hides_the_key()
    {
        var logs = new LogLines();
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(1);
        await cluster.JoinAsync(cluster[0], logs: logs);

        await cluster[0].Keys.AddEverywhereAsync(SealBench.OtherKey, Cancellation);
        var line = await logs.FirstAsync("changed the keys of this node");
        Assert.Contains(cluster[0].Instance.ToString(), line, StringComparison.Ordinal);
        Assert.Contains("EncryptionKeys", line, StringComparison.Ordinal);
        Assert.DoesNotContain(SealBench.OtherKey, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_with_an_outdated_key_logs_the_remedy_on_both_sides()
    {
        var (here, there) = (new LogLines(), new LogLines());
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(1, logs: here);
        cluster[0].Keys.Add(SealBench.OtherKey);
        cluster[0].Keys.Use(SealBench.OtherKey);
        var late = await cluster.AddAloneAsync(logs: there);

        // Its packets can be decrypted, because the old key is not removed yet. It cannot decrypt the answers.
        var result = Assert.Single(await late.JoinAsync([cluster[0].Address()], Cancellation));
        Assert.Equal(JoinFailure.KeyMismatch, result.Failure);
        Assert.Contains(
            "encrypts with a key that this node does not have. If keys were changed while this node was down", result.Error!.Message, StringComparison.Ordinal);
        Assert.Contains("put the current key first", await there.FirstAsync("was refused"), StringComparison.Ordinal);
        Assert.Contains(cluster[0].Keys.Primary!, await here.FirstAsync("cannot decrypt this node's packets"), StringComparison.Ordinal);
        Assert.Single(cluster[0].View.Members);
        Assert.Single(late.View.Members);

        // With the new key at hand it comes in, whichever it seals under.
        await cluster.JoinAsync(cluster[0], static options => options.EncryptionKeys.Add(SealBench.OtherKey));
    }

    [Fact]
    public async Task Key_rotation_without_keys_throws()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAloneAsync();
        var b = await cluster.JoinAsync(a);
        Func<Task>[] calls =
        [
            () => a.Keys.ListAsync(Cancellation),
            () => a.Keys.AddEverywhereAsync(SealBench.Key, Cancellation),
            () => a.Keys.UseEverywhereAsync(SealBench.Key, cancellationToken: Cancellation),
            () => a.Keys.RemoveEverywhereAsync(SealBench.Key, cancellationToken: Cancellation),
        ];
        foreach (var call in calls)
        {
            Assert.Contains("EncryptionKeys", (await Assert.ThrowsAsync<GossipKeyException>(call)).Message, StringComparison.Ordinal);
        }

        // A request is answered with a refusal only.
        var order = new Gossip.Security.KeyRequest(Gossip.Security.KeyAction.List, default).Encode();
        var (_, answer) = await a.Messages.Service.SendLibraryRequestAsync(
            b.Id, Gossip.Operations.KeyDistributor.KeyChangeMessageType, MessagePayload.FromBytes(order), TimeSpan.FromMilliseconds(50), Cancellation);
        Assert.NotEqual(SendOutcome.Handled, answer.Outcome);
    }

    [Fact]
    public async Task Key_change_fails_and_names_a_member_that_does_not_answer()
    {
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(2);
        await cluster[0].Keys.AddEverywhereAsync(SealBench.OtherKey, Cancellation);
        await cluster.KillAsync(cluster[1]);

        var silent = await Assert.ThrowsAsync<GossipKeyChangeException>(
            () => cluster[0].Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation));
        Assert.Contains("did not answer", silent.Message, StringComparison.Ordinal);
        Assert.NotNull(Assert.Single(silent.Members).Error);
    }

    [Fact]
    public async Task Key_rotation_reveals_no_message_and_no_key_on_the_wire()
    {
        await using var tapA = new WireTap();
        await using var tapB = new WireTap();
        await using var cluster = new LocalCluster(AddKey);
        var a = await cluster.AddAsync(options => options.AdvertiseAddress = tapA.Address);
        tapA.LeadTo(a.Runtime.Sockets.LocalEndpoint.ToIPEndPoint());
        var b = await cluster.AddAloneAsync(options =>
        {
            options.AdvertiseAddress = tapB.Address;
            options.Seeds.Add(tapA.Address);
        });
        tapB.LeadTo(b.Runtime.Sockets.LocalEndpoint.ToIPEndPoint());
        await a.SeesAsync(b.Id, MemberState.Alive);
        await b.SeesAsync(a.Id, MemberState.Alive);
        b.Messages.Handle(Type, (_, _) => ValueTask.CompletedTask);

        Assert.True((await a.Keys.AddEverywhereAsync(SealBench.OtherKey, Cancellation)).Succeeded);
        Assert.True((await a.Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation)).Succeeded);
        var result = await a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromText("a-secret-message"), Reliable, Cancellation);
        Assert.True(result.Succeeded, string.Join(", ", result.Targets));
        Assert.True((await a.Keys.RemoveEverywhereAsync(SealBench.Key, cancellationToken: Cancellation)).Succeeded);
        await cluster.DisposeAsync();

        byte[] captured = [.. tapA.Captured, .. tapB.Captured];
        byte[][] secrets =
        [
            "a-secret-message"u8.ToArray(),
            Gossip.Security.RingKey.Parse(SealBench.OtherKey).Bytes.ToArray(),
            Gossip.Security.RingKey.Parse(SealBench.Key).Bytes.ToArray(),
        ];
        Assert.NotEmpty(captured);
        Assert.All(secrets, secret => Assert.True(captured.AsSpan().IndexOf(secret) < 0));
    }

    [Fact]
    public async Task Client_with_the_new_key_keeps_working_through_a_rotation()
    {
        await using var cluster = new LocalCluster(AddKey);
        await cluster.FormAsync(2);
        foreach (var node in cluster.Nodes)
        {
            node.Messages.HandleRequest(Type, (context, _) => ValueTask.FromResult(context.Payload));
        }

        var options = cluster.Options(options =>
        {
            options.Client = true;
            options.Seeds.Add(cluster[0].Address());
        });
        await using var client = await GossipNode.StartAsync(options, cancellationToken: Cancellation);
        await Awaiting.UntilAsync(() => cluster.Nodes.All(node => client.View.Find(node.Id) is { State: MemberState.Alive }));

        // It can change keys like any other node, and is not listed as a member.
        Assert.True((await client.Keys.AddEverywhereAsync(SealBench.OtherKey, Cancellation)).Succeeded);
        Assert.Equal(cluster.Nodes.Count(), (await cluster[0].Keys.ListAsync(Cancellation)).Members.Count);
        Assert.True((await cluster[0].Keys.UseEverywhereAsync(SealBench.OtherKey, cancellationToken: Cancellation)).Succeeded);
        await AskAsync();
        Assert.True((await cluster[1].Keys.RemoveEverywhereAsync(SealBench.Key, cancellationToken: Cancellation)).Succeeded);
        await AskAsync();

        async Task AskAsync()
        {
            foreach (var node in cluster.Nodes)
            {
                var reply = await client.Messages.RequestAsync(
                    node.Id,
                    Type,
                    MessagePayload.FromText("still there?"),
                    new RequestOptions { IsIdempotent = true, Timeout = TimeSpan.FromSeconds(20) },
                    Cancellation);
                Assert.Equal("still there?", reply.ReadText());
            }
        }
    }

    private static void AddKey(GossipOptions options) => options.EncryptionKeys.Add(SealBench.Key);
}
