using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Tests message handlers and subscribers that are registered as services.</summary>
[Real]
public sealed class ScopedHandlerTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_message_and_request_gets_its_own_service_scope()
    {
        await using var cluster = new LocalCluster();
        var uses = new Uses();
        using var host = Build(cluster.Options(), services => services
            .AddSingleton(uses)
            .AddScoped<Resource>()
            .AddGossipHandler<OrderHandler>(new HandlerOptions { MaxConcurrency = 1 })
            .AddGossipHandler<ReceiptHandler>());
        await host.StartAsync(Token);
        var server = host.Services.GetRequiredService<GossipNode>();
        var options = cluster.Options();
        options.Seeds.Add(server.View.Local.Address.ToString());
        Register(options);
        await using var client = await GossipNode.StartAsync(options, cancellationToken: Token);
        await client.SeesAsync(server.Id, MemberState.Alive);

        for (var i = 1; i <= 3; i++)
        {
            Assert.True((await client.Messages.SendAsync(Target.Node(server.Id), new Order(i, "tea"), cancellationToken: Token)).Succeeded);
        }

        var receipt = await client.Messages.RequestAsync<Order, Receipt>(server.Id, new Order(4, "milk"), cancellationToken: Token);
        Assert.Equal(new Receipt(4, 3), receipt);
        Assert.Equal((4, 4), (uses.Made, uses.Disposed));
        var failed = await client.Messages.SendAsync(Target.Node(server.Id), new Order(-1, "tea"), cancellationToken: Token);
        Assert.Equal(SendOutcome.Failed, failed.Targets[0].Outcome);
        Assert.Equal((5, 5), (uses.Made, uses.Disposed));
        await host.StopAsync(Token);
    }

    [Fact]
    public async Task Message_type_that_cannot_be_serialized_stops_the_start()
    {
        await using var cluster = new LocalCluster();
        using var host = Build(cluster.Options(), static services => services.AddGossipHandler<StackHandler>());
        var error = await Assert.ThrowsAsync<MessageTypeException>(() => host.StartAsync(Token));
        Assert.Contains("Stack", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Subscriber_has_a_scope_for_each_publication_while_the_host_runs()
    {
        await using var cluster = new LocalCluster();
        var uses = new Uses();
        using var host = Build(cluster.Options(), services => services
            .AddSingleton(uses)
            .AddScoped<Resource>()
            .AddGossipSubscriber<Order, OrderHandler>("orders.*", new SubscribeOptions { QueueGroup = "billing" })
            .AddGossipSubscriber<Order, OrderHandler>("orders.eu")
            .AddGossipRequestSubscriber<Order, Receipt, ReceiptHandler>("orders.>")
            .AddHostedService<LastPublisher>());
        await host.StartAsync(Token);
        var topics = host.Services.GetRequiredService<IGossipTopics>();

        var result = await topics.PublishAsync("orders.eu", new Order(1, "tea"), LastPublisher.Patient, Token);

        Assert.True(result.Succeeded);
        Assert.Equal([null, "billing"], result.Targets.Select(static target => target.QueueGroup).Order(StringComparer.Ordinal));
        Assert.Equal((2, 2, 2), (uses.Orders, uses.Made, uses.Disposed));
        var patient = new RequestOptions { Timeout = LastPublisher.Patient.Timeout };
        Assert.Equal(new Receipt(4, 2), await topics.RequestAsync<Order, Receipt>("orders.eu", new Order(4, "milk"), patient, Token));
        Assert.Equal((3, 3), (uses.Made, uses.Disposed));
        await host.StopAsync(Token);
        Assert.True(host.Services.GetServices<IHostedService>().OfType<LastPublisher>().Single().Result!.IsEmpty);
    }

    [Fact]
    public async Task Failure_to_subscribe_stops_the_start()
    {
        using var host = BuildWithoutStartOfNode();

        await Assert.ThrowsAsync<GossipStateException>(() => host.StartAsync(Token));
        await host.StopAsync(Token);

        static IHost BuildWithoutStartOfNode()
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddGossipSubscriber<Stack<int>, StackHandler>("orders").AddGossipNode();
            return builder.Build();
        }
    }

    [Theory]
    [InlineData("class", null)]
    [InlineData("forwarding factory", null)]
    [InlineData("other class", "Refusing")]
    [InlineData("decorating factory", "Refusing")]
    [InlineData("open decorator", "Refusing")]
    public async Task Start_fails_if_no_message_would_reach_a_registration_of_the_interface(string registration, string? skipped)
    {
        await using var cluster = new LocalCluster();
        using var host = Build(cluster.Options(), services =>
        {
            services.AddSingleton(new Uses()).AddScoped<Resource>().AddGossipHandler<OrderHandler>();
            _ = registration switch
            {
                "class" => services.AddScoped<IMessageHandler<Order>, OrderHandler>(),
                "forwarding factory" => services.AddScoped<IMessageHandler<Order>>(static provider => provider.GetRequiredService<OrderHandler>()),
                "other class" => services.AddScoped<IMessageHandler<Order>, Refusing<Order>>(),
                "decorating factory" => services.AddScoped<IMessageHandler<Order>>(static _ => new Refusing<Order>()),
                _ => services.AddScoped(typeof(IMessageHandler<>), typeof(Refusing<>)),
            };
        });

        var error = await Record.ExceptionAsync(() => host.StartAsync(Token));
        await host.StopAsync(Token);

        Assert.Equal(skipped is null, error is null);
        Assert.True(skipped is null || (error is MessageTypeException && error.Message.Contains(skipped, StringComparison.Ordinal)), $"{error}");
    }

    [Fact]
    public async Task Middleware_from_the_container_guards_the_handlers_of_the_application()
    {
        await using var cluster = new LocalCluster();
        var uses = new Uses();
        using var host = Build(cluster.Options(), services => services
            .AddSingleton(uses).AddScoped<Resource>().AddGossipHandler<OrderHandler>().AddGossipMiddleware<OnlyTea>().AddGossipMiddleware<OnlyTea>());
        await host.StartAsync(Token);
        var messages = host.Services.GetRequiredService<GossipNode>().Messages;
        using var ofLibrary = messages.Handle(MessageTypeNumber.FirstLibrary, static (_, _) => default);
        var self = Target.All.IncludingSelf();

        var refused = await messages.SendAsync(self, new Order(1, "milk"), cancellationToken: Token);
        var handled = await messages.SendAsync(self, new Order(2, "tea"), cancellationToken: Token);
        var passed = await messages.SendAsync(self, MessageTypeNumber.FirstLibrary, MessagePayload.Empty, cancellationToken: Token);

        Assert.Equal(SendOutcome.Failed, refused.Targets[0].Outcome);
        Assert.True(handled.Succeeded && passed.Succeeded);
        Assert.Equal((1, 3, 3), (uses.Orders, uses.Made, uses.Disposed));
        Assert.Throws<MessageTypeException>(static () => new ServiceCollection().AddGossipMiddleware<OrderHandler>());
        await host.StopAsync(Token);
    }

    [Fact]
    public void Invalid_subscriber_is_refused_when_it_is_added()
    {
        var services = new ServiceCollection();

        Assert.Throws<TopicException>(() => services.AddGossipSubscriber<Order, OrderHandler>("orders..eu"));
        Assert.Throws<ArgumentException>(() => services.AddGossipSubscriber<Order, OrderHandler>("orders", new SubscribeOptions { QueueGroup = "" }));
        Assert.Empty(services);
    }

    private static IHost Build(GossipOptions like, Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddGossip(options =>
        {
            options.ClusterName = like.ClusterName;
            options.BindAddress = like.BindAddress;
            options.Profile = like.Profile;
            Register(options);
        });
        add(builder.Services);
        return builder.Build();
    }

    private static void Register(GossipOptions options)
    {
        options.MessageTypes.Register(200, TestJson.Default.Order);
        options.MessageTypes.Register(201, TestJson.Default.Receipt);
    }

    private sealed class Uses
    {
        public int Made;
        public int Disposed;
        public int Orders;
    }

    private sealed class Resource : IAsyncDisposable
    {
        private readonly Uses _uses;

        public Resource(Uses uses)
        {
            _uses = uses;
            Interlocked.Increment(ref uses.Made);
        }

        public ValueTask DisposeAsync()
        {
            Interlocked.Increment(ref _uses.Disposed);
            return default;
        }
    }

    private sealed class OrderHandler(Uses uses, Resource resource) : IMessageHandler<Order>
    {
        public ValueTask HandleAsync(Order message, MessageContext context, CancellationToken cancellationToken)
        {
            Assert.NotNull(resource);
            ArgumentOutOfRangeException.ThrowIfNegative(message.Number);
            Interlocked.Increment(ref uses.Orders);
            return default;
        }
    }

    private sealed class ReceiptHandler(Uses uses, Resource resource) : IRequestHandler<Order, Receipt>
    {
        public ValueTask<Receipt> HandleAsync(Order request, MessageContext context, CancellationToken cancellationToken)
        {
            Assert.NotNull(resource);
            return new(new Receipt(request.Number, uses.Orders));
        }
    }

    /// <summary>Publishes when it stops, which is before the node stops.</summary>
    private sealed class LastPublisher(IGossipTopics topics) : IHostedService
    {
        public static SendOptions Patient { get; } = new() { Timeout = TimeSpan.FromMinutes(1) };

        public PublishResult? Result { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task StopAsync(CancellationToken cancellationToken) =>
            Result = await topics.PublishAsync("orders.eu", new Order(2, "tea"), Patient, cancellationToken);
    }

    private sealed class Refusing<T> : IMessageHandler<T>
    {
        public ValueTask HandleAsync(T message, MessageContext context, CancellationToken cancellationToken) => throw new UnauthorizedAccessException();
    }

    private sealed class OnlyTea(Resource resource) : IMessageMiddleware
    {
        public ValueTask<MessagePayload> InvokeAsync(MessageContext context, MessageNext next, CancellationToken cancellationToken)
        {
            Assert.NotNull(resource);
            return context.Read<Order>() == new Order(2, "tea") ? next(context, cancellationToken) : throw new UnauthorizedAccessException();
        }
    }

    private sealed class StackHandler : IMessageHandler<Stack<int>>
    {
        public ValueTask HandleAsync(Stack<int> message, MessageContext context, CancellationToken cancellationToken) => default;
    }
}
