using Gossip;
using Microsoft.Extensions.DependencyInjection;
using static Orleans.Clustering.Gossip.Tests.Guard;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The one protection that a site has. All but <see cref="Defaults"/> also have a key, which the stranger lacks only with <see cref="Key"/>.</summary>
public enum Guard
{
    Defaults,
    Key,
    SiloFilter,
    ClientFilter,

    /// <summary>The callers have the filter, and the site has none.</summary>
    OutgoingFilter,
    Middleware,
    Authorize,
    SenderTag,
}

/// <summary>Who gets in.</summary>
internal enum Outcome
{
    Both,
    OnlyFriend,
    Neither,
}

/// <summary>A row of the table.</summary>
/// <param name="Name">The name, by which a handler reports that it was reached.</param>
/// <param name="Method">The method that opens this way, or null for a further way through the method of another row.</param>
/// <param name="Enter">Tries the way.</param>
internal sealed record Way(string Name, string? Method, Func<Caller, GuardedSite, Task> Enter)
{
    private const string Messages = nameof(GossipMessaging);
    private const string Topics = nameof(GossipTopics);
    private const string Services = nameof(GossipHandlerServiceCollectionExtensions);
    private const int LibraryNumber = 100;

    public static IReadOnlyList<Way> All { get; } =
    [
        Port("silo port", "ConfigureSiloInboundConnection", static (caller, site) => caller.UseSiloPortAsync(site)),
        Port("gateway", "ConfigureGatewayInboundConnection", static (caller, site) => caller.UseGatewayAsync(site)),
        Web("web endpoint", "GossipEndpointRouteBuilderExtensions.MapGossip", static site => site.EndpointUrl),
        Web("web listener", "GossipWebListenerHostApplicationBuilderExtensions.AddGossipWebListener<>", static site => site.ListenerUrl),
        new("dashboard", "GossipDashboardEndpointRouteBuilderExtensions.MapGossipDashboard", static (_, site) => site.OpenDashboardAsync())
        {
            Expect = static _ => Outcome.Neither,
        },
        Message("message", $"{Messages}.Handle<>", "tea", static (node, hit) => node.Messages.Handle<string>((_, _, _) => hit())),
        Message("inline message", $"{Messages}.HandleInline<>", 1, static (node, hit) => node.Messages.HandleInline<int>((_, _) => hit().AsTask().Ignore())),
        Message("message to a class", $"{Services}.AddGossipHandler<>", 1L, register: null),
        Numbered("message by number", $"{Messages}.Handle", 300, static (node, hit) => node.Messages.Handle(300, (_, _) => hit())),
        Numbered(
            "inline by number", $"{Messages}.HandleInline", 301, static (node, hit) => node.Messages.HandleInline(301, (_, _) => hit().AsTask().Ignore())),
        new("request", $"{Messages}.HandleRequest<>", static (caller, site) => caller.Node.Messages.RequestAsync<bool, bool>(site.Receiver.Id, true))
        {
            Number = static node => node.Messages.NumberOf<bool>(),
            Register = static (node, hit) => Task.FromResult(node.Messages.HandleRequest<bool, bool>((flag, _, _) => Answer(hit, flag))),
        },
        Request("request by number", "HandleRequest", 302, static (node, hit) => node.Messages.HandleRequest(302, (_, _) => Answer(hit, MessagePayload.Empty))),
        Request("inline request", "HandleRequestInline", 303, static (node, hit) => node.Messages.HandleRequestInline(303, (_, _) => AnswerNow(hit))),
        Publication("typed", $"{Topics}.SubscribeAsync<>", 1.5, static (node, hit) => node.Topics.SubscribeAsync<double>("typed", (_, _, _) => hit())),
        Publication("subscriber", $"{Services}.AddGossipSubscriber<>", (short)1, register: null),
        Publication("bytes", $"{Topics}.SubscribeAsync", 304, static (node, hit) => node.Topics.SubscribeAsync("bytes", (_, _) => hit())),
        Publication("library", null, LibraryNumber, static (node, hit) => node.Topics.SubscribeAsync("library", (_, _) => hit())),
        Publication("inbox", $"{Topics}.OpenInboxAsync", 305, register: null),
        new("asked", $"{Topics}.HandleRequestAsync<>", static (caller, _) => caller.Node.Topics.RequestAsync<float, float>("asked", 1))
        {
            Number = static node => node.Messages.NumberOf<float>(),
            Register = static (node, hit) => node.Topics.HandleRequestAsync<float, float>("asked", (number, _, _) => Answer(hit, number)),
        },
        new("answerer", $"{Services}.AddGossipRequestSubscriber<>", static (caller, _) => caller.Node.Topics.RequestAsync<byte, byte>("answerer", 1))
        {
            Number = static node => node.Messages.NumberOf<byte>(),
        },
        new("raw", $"{Topics}.HandleRequestAsync", static (caller, _) => caller.Node.Topics.RequestAsync("raw", 306, MessagePayload.Empty))
        {
            Number = static _ => 306,
            Register = static (node, hit) => node.Topics.HandleRequestAsync("raw", (_, _) => Answer(hit, MessagePayload.Empty)),
        },
        new("stream", $"{nameof(GossipStreams)}.Handle", DownloadAsync)
        {
            Number = static _ => 307,
            Register = static (node, hit) => Task.FromResult(node.Streams.Handle(307, (_, _) => hit().AsTask())),
        },
    ];

    /// <summary>The cells of the row. By default, each guard covers the way.</summary>
    public Func<Guard, Outcome> Expect { get; init; } = static guard => guard == Defaults ? Outcome.Both : Outcome.OnlyFriend;

    /// <summary>The type number, by which a rule names this way.</summary>
    public Func<GossipNode, int>? Number { get; init; }

    /// <summary>Adds the handler, unless the site has one.</summary>
    public Func<GossipNode, Func<ValueTask>, Task>? Register { get; init; }

    private static Way Port(string name, string method, Func<Caller, GuardedSite, Task> enter) => new(name, $"SiloConnectionOptions.{method}", enter)
    {
        Expect = static guard => guard is Key or SiloFilter or OutgoingFilter ? Outcome.OnlyFriend : Outcome.Both,
    };

    /// <summary>A web endpoint only lets a node join. Its messages then take the other ways.</summary>
    private static Way Web(string name, string method, Func<GuardedSite, string> url) =>
        new(name, method, (caller, site) => caller.JoinAsync(site, url(site), name))
        {
            Expect = static guard => guard switch
            {
                Defaults => Outcome.Neither,
                Key => Outcome.OnlyFriend,
                _ => Outcome.Both,
            },
        };

    private static Way Message<T>(string name, string method, T value, Action<GossipNode, Func<ValueTask>>? register) =>
        new(name, method, (caller, site) => caller.Node.Messages.SendAsync(Target.Node(site.Receiver.Id), value).AsTask())
        {
            Number = static node => node.Messages.NumberOf<T>(),
            Register = AtOnce(register),
        };

    private static Way Numbered(string name, string method, int number, Action<GossipNode, Func<ValueTask>> register) =>
        new(name, method, (caller, site) => caller.Node.Messages.SendAsync(Target.Node(site.Receiver.Id), number, MessagePayload.Empty).AsTask())
        {
            Number = _ => number,
            Register = AtOnce(register),
        };

    private static Way Request(string name, string method, int number, Action<GossipNode, Func<ValueTask>> register) =>
        new(name, $"{Messages}.{method}", (caller, site) => caller.Node.Messages.RequestAsync(site.Receiver.Id, number, MessagePayload.Empty))
        {
            Number = _ => number,
            Register = AtOnce(register),
        };

    private static Way Publication<T>(string topic, string method, T value, Func<GossipNode, Func<ValueTask>, Task>? register) =>
        new(topic, method, (caller, _) => caller.Node.Topics.PublishAsync(topic, value).AsTask())
        {
            Number = static node => node.Messages.NumberOf<T>(),
            Register = register,
        };

    private static Way Publication(string topic, string? method, int number, Func<GossipNode, Func<ValueTask>, Task>? register) =>
        new(topic, method, (caller, _) => caller.Node.Topics.PublishAsync(topic, number, MessagePayload.Empty).AsTask())
        {
            Number = _ => number,
            Register = register,
        };

    private static Func<GossipNode, Func<ValueTask>, Task> AtOnce(Action<GossipNode, Func<ValueTask>>? register) => (node, hit) =>
    {
        register?.Invoke(node, hit);
        return Task.CompletedTask;
    };

    private static async ValueTask<T> Answer<T>(Func<ValueTask> hit, T reply)
    {
        await hit();
        return reply;
    }

    private static MessagePayload AnswerNow(Func<ValueTask> hit)
    {
        hit().AsTask().Ignore();
        return MessagePayload.Empty;
    }

    private static async Task DownloadAsync(Caller caller, GuardedSite site)
    {
        await using var stream = await caller.Node.Streams.OpenAsync(site.Receiver.Id, 307);
        await stream.Output.CompleteAsync();
        await stream.Input.CopyToAsync(Stream.Null);
    }
}
