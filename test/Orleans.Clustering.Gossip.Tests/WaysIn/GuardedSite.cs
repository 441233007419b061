using Gossip;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A silo with each way in and one guard. The friend has a user and a tag, and the stranger has neither.</summary>
internal sealed class GuardedSite(Guard guard) : IAsyncDisposable
{
    private const string Trusted = "trusted";

    private readonly KeyedCluster _cluster = new() { Key = guard == Guard.Defaults ? null : GossipKeys.Generate() };
    private readonly List<IAsyncDisposable> _others = [];
    private Caller _friend = null!;
    private Caller _stranger = null!;
    private string _webServer = "";

    public Hits Hits { get; } = new();

    public IHost Silo => _cluster.Silos[0];

    /// <summary>The node with the handlers: the silo's, or a client's.</summary>
    public GossipNode Receiver { get; private set; } = null!;

    public string EndpointUrl => $"{_webServer}/gossip";

    public string ListenerUrl { get; } = $"http://127.0.0.1:{FreePorts.FindConsecutive(1)}/gossip";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<GuardedSite> StartAsync(Guard guard)
    {
        var site = new GuardedSite(guard);
        try
        {
            await site.StartReceiverAsync();
            await site.StartWebServersAsync();
            await site.StartCallersAsync();
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    public async Task<Outcome?> TryAsync(Way way)
    {
        await Record.ExceptionAsync(() => way.Enter(_stranger, this));
        var ofStranger = Hits.Of(way.Name);
        RequestContext.Set("user", "ana");
        await Record.ExceptionAsync(() => way.Enter(_friend, this));
        return (ofStranger, Hits.Of(way.Name) - ofStranger) switch
        {
            (1, 1) => Outcome.Both,
            (0, 1) => Outcome.OnlyFriend,
            (0, 0) => Outcome.Neither,
            _ => null,
        };
    }

    public async Task OpenDashboardAsync()
    {
        using var client = new HttpClient();
        await client.GetStringAsync($"{_webServer}/cluster", Token);
        await Hits.AddAsync("dashboard");
    }

    public GossipOptions OptionsOfClientNode(string? key)
    {
        var silo = Silo.Get<GossipNode>().Options;
        var options = new GossipOptions { Client = true, IsIsolated = true, ClusterName = silo.ClusterName, ServiceId = silo.ServiceId };
        if (key is not null)
        {
            options.EncryptionKeys.Add(key);
        }

        return options;
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        foreach (var other in _others)
        {
            await other.DisposeAsync();
        }
    }

    private static bool HasUser() => RequestContext.Get("user") is not null;

    private static Task DemandUser(IIncomingGrainCallContext call) =>
        call.Grain is IMessageGateGrain or IVisitedGrain && !HasUser() ? throw new UnauthorizedAccessException() : call.Invoke();

    private async Task StartReceiverAsync()
    {
        var isClient = guard == Guard.ClientFilter;
        var host = await _cluster.AddSiloAsync(configure: silo =>
        {
            silo.Services.AddSingleton(Hits);
            _ = isClient ? null : AddHandlers(silo.Services);
            _ = guard == Guard.SiloFilter ? silo.AddIncomingGrainCallFilter(DemandUser) : null;
            _ = guard == Guard.Middleware ? silo.AddGossipMiddleware<UserMiddleware>() : null;
        });
        if (isClient)
        {
            host = await _cluster.AddClientAsync(client => AddHandlers(client.AddIncomingGrainCallFilter(DemandUser).Services.AddSingleton(Hits)));
        }

        Receiver = host.Get<GossipNode>();
        Hits.Inbox = await Receiver.Topics.OpenInboxAsync("inbox", null, Token);
        foreach (var way in Way.All.Where(static way => way.Number is not null))
        {
            await (way.Register?.Invoke(Receiver, () => Hits.AddAsync(way.Name)) ?? Task.CompletedTask);
            _ = guard == Guard.Authorize ? Receiver.Messages.Authorize(way.Number!(Receiver), static (_, _) => HasUser()) : null;
            _ = guard == Guard.SenderTag ? Receiver.Messages.RequireSenderTag(way.Number!(Receiver), Trusted) : null;
        }

        static IServiceCollection AddHandlers(IServiceCollection services) => services
            .AddGossipHandler<Hits.Handler>()
            .AddGossipSubscriber<short, Hits.Subscriber>("subscriber")
            .AddGossipRequestSubscriber<byte, byte, Hits.Subscriber>("answerer");
    }

    private async Task StartWebServersAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Production });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(Silo.Get<GossipNode>());
        builder.AddGossipWebListener(options => options.Url = ListenerUrl);
        var application = builder.Build();
        _others.Add(application);
        application.MapGossip("/gossip");
        application.MapGossipDashboard("/cluster");
        await application.StartAsync(Token);
        _webServer = application.Urls.Single();
    }

    private async Task StartCallersAsync()
    {
        _friend = await AddMemberAsync(Trusted);
        if (guard != Guard.Key)
        {
            _stranger = await AddMemberAsync("other");
            return;
        }

        var options = OptionsOfClientNode(key: null);
        options.Seeds.Add($"{Receiver.View.Local.Address}");
        var node = await GossipNode.StartAsync(options, cancellationToken: Token);
        _others.Add(node);
        _stranger = new(node, Silo: null, () => _cluster.AddStaticClientAsync(), Key: null);
    }

    private async Task<Caller> AddMemberAsync(string tag)
    {
        var silo = await _cluster.AddSiloAsync(configure: silo => AddOutgoingFilter(silo.AddGossip(options => options.Tags.Add(tag)).Services));
        var node = silo.Get<GossipNode>();
        node.Messages.HandleRequest<bool, bool>(static (flag, _, _) => new(flag));
        await Awaiting.UntilAsync(() => Receiver.View.WithTag(tag).Any());
        await Receiver.Messages.RequestAsync<bool, bool>(node.Id, true, null, Token); // a client is reached only over its own connections
        return new(node, silo, () => _cluster.AddClientAsync(client => AddOutgoingFilter(client.Services)), _cluster.Key);

        void AddOutgoingFilter(IServiceCollection services)
        {
            if (guard == Guard.OutgoingFilter)
            {
                services.AddSingleton<IOutgoingGrainCallFilter, UserFilter>();
            }
        }
    }

    private sealed class UserFilter : IOutgoingGrainCallFilter
    {
        public Task Invoke(IOutgoingGrainCallContext context) =>
            context.Grain is IMessageGateGrain or IVisitedGrain && !HasUser() ? throw new UnauthorizedAccessException() : context.Invoke();
    }

    private sealed class UserMiddleware : IMessageMiddleware
    {
        public ValueTask<MessagePayload> InvokeAsync(MessageContext context, MessageNext next, CancellationToken cancellationToken) =>
            HasUser() ? next(context, cancellationToken) : throw new UnauthorizedAccessException();
    }
}
