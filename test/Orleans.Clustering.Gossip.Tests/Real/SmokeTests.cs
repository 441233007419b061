using System.Threading.Channels;
using Gossip;
using Gossip.Testing;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The main job, on real sockets, with a key and the default timings of gossip.</summary>
[Smoke]
[Real]
public sealed class SmokeTests : IAsyncDisposable
{
    private const int Type = 200;

    private static readonly string Key = GossipKeys.Generate();

    private readonly LocalCluster _nodes = new(UseDefaults);
    private readonly Channel<string> _heard = Channel.CreateUnbounded<string>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task Silos_form_a_cluster_send_to_a_tag_and_survive_a_kill()
    {
        await using var cluster = await SiloCluster.StartAsync(
            3,
            static silo => silo.Configure<ClusterMembershipOptions>(static options => options.ProbeTimeout = TimeSpan.FromSeconds(2)),
            static options =>
            {
                UseDefaults(options);
                options.MessageTypes.Register<Refresh>(Type);
                options.Tags.Add("cache");
            },
            static client => client.Configure<GossipClusteringOptions>(UseDefaults));
        await cluster.AwaitActiveAsync(3);
        foreach (var silo in cluster.Test.Silos)
        {
            var node = cluster.Service<GossipNode>(silo);
            node.Messages.Handle<Refresh>((_, _, token) => _heard.Writer.WriteAsync(silo.SiloAddress.ToParsableString(), token));
            await Awaiting.UntilAsync(async () => (await node.GetTableStatusAsync(Token)).Voters.Length == 3 && node.View.WithTag("cache").Count() == 3);
        }

        string[] involved = [await cluster.Client.GetGrain<ISenderGrain>(0).SendAsync("cache", "prices"), await _heard.NextAsync(), await _heard.NextAsync()];
        Assert.Equal(cluster.Test.Silos.Select(static silo => silo.SiloAddress.ToParsableString()).Order(), involved.Order());

        await cluster.Test.KillSiloAsync(cluster.Test.Silos[^1], Token);
        await cluster.AwaitActiveAsync(2);
        Assert.Equal(7, await cluster.Service<IGrainFactory>(cluster.Test.Silos[0]).GetGrain<IEchoGrain>(7).EchoAsync(7));
    }

    [Fact]
    public async Task Members_share_metadata_and_see_a_crash()
    {
        await _nodes.FormAsync(2);
        var (first, second) = (_nodes[0], _nodes[1]);

        await second.UpdateAsync(static update => update.Set("zone", "eu"), Token);
        await Awaiting.UntilAsync(() => first.View.WithMetadata("zone", "eu").Any());
        await _nodes.KillAsync(second);
        await Awaiting.UntilAsync(() => LocalCluster.Sees(first, second).State == MemberState.Dead);

        Assert.Empty(first.View.WithMetadata("zone"));
    }

    [Fact]
    public async Task Request_gets_its_reply()
    {
        await _nodes.FormAsync(2);
        _nodes[1].Messages.HandleRequest(Type, static (context, _) => new ValueTask<MessagePayload>(MessagePayload.FromText($"{context.ReadText()}!")));

        var reply = await _nodes[0].Messages.RequestAsync(
            _nodes[1].Id, Type, MessagePayload.FromText("hello"), new RequestOptions { Timeout = Awaiting.Silence }, Token);

        Assert.Equal("hello!", reply.ReadText());
    }

    [Fact]
    public async Task Publication_reaches_a_subscriber()
    {
        await _nodes.FormAsync(2);
        await _nodes[1].Topics.SubscribeAsync("news.*", (context, token) => _heard.Writer.WriteAsync(context.ReadText(), token), cancellationToken: Token);

        await _nodes[0].Topics.PublishAsync("news.today", Type, MessagePayload.FromText("rain"), cancellationToken: Token);

        Assert.Equal("rain", await _heard.NextAsync());
    }

    [Fact]
    public async Task Store_outlasts_a_restart()
    {
        var node = await _nodes.AddAloneAsync(AddDirectory);
        await node.Store.SetAsync("color", "blue", Token);
        await node.StopAsync(Token);

        Assert.Equal("blue", await (await _nodes.AddAloneAsync(AddDirectory)).Store.GetAsync<string>("color", Token));

        void AddDirectory(GossipOptions options) =>
            options.Table = new TableOptions { DataDirectory = _nodes.DirectoryOf(0), OperationTimeout = Awaiting.Silence };
    }

    [Fact]
    public async Task Lock_of_the_provider_has_one_holder()
    {
        await _nodes.FormAsync(2, static options => options.Table = new TableOptions { OperationTimeout = Awaiting.Silence });

        await using var held = await new GossipLockProvider(_nodes[0].Locks).AcquireLockAsync("job", cancellationToken: Token);

        Assert.Null(await new GossipLockProvider(_nodes[1].Locks).TryAcquireLockAsync("job", cancellationToken: Token));
    }

    [Fact]
    public async Task Test_cluster_shows_a_killed_node_as_dead()
    {
        await using var cluster = await GossipTestCluster.StartAsync("a", "b");

        await cluster.KillAsync("b");
        await cluster.UntilAsync(() => cluster["a"].View.Present.Count() == 1, cancellationToken: Token);

        Assert.Equal(MemberState.Dead, cluster["a"].View.Find(cluster.IdOf("b"))!.State);
    }

    private static void UseDefaults(GossipOptions options)
    {
        (options.Profile, options.SilenceTimeout) = (new GossipOptions().Profile, null);
        options.EncryptionKeys.Add(Key);
    }
}
