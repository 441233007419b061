using Gossip;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Shop;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Messages beside a grain call filter that demands a user.</summary>
[Real]
public sealed class CallFilterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Middleware_guards_handlers_and_its_absence_is_logged_once()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(
            static silo => silo.AddGossip().AddIncomingGrainCallFilter(static call => FilterAsync(call, call.Grain is IAmbientGrain)));
        var node = silo.Get<GossipNode>();
        var grain = silo.Get<IGrainFactory>().GetGrain<IAmbientGrain>(0);
        node.Messages.HandleRequest<bool, string>(async (callsGrain, _, _) => callsGrain ? await grain.GetAsync("user") : "handled");
        var currentUser = new AsyncLocal<string?>();
        using (DemandUser(node))
        using (AddUser(node, currentUser))
        {
            await Assert.ThrowsAsync<UnauthorizedAccessException>(() => grain.GetAsync("user"));
            var refusal = await Assert.ThrowsAsync<RemoteHandlerException>(() => AskAsync(callsGrain: false));
            Assert.Equal("No user.", refusal.RemoteMessage);

            currentUser.Value = "ana";
            Assert.Equal("ana", await AskAsync(callsGrain: true));
            Assert.Null(RequestContext.Get("user"));

            using var renaming = node.Messages.Use(static (context, next, token) =>
            {
                RequestContext.Set("user", "guest");
                return next(context, token);
            });
            Assert.Equal("guest", await AskAsync(callsGrain: true));
        }

        Assert.DoesNotContain(cluster.Warnings.Lines, IsAboutFilters);
        Assert.Equal("handled", await AskAsync(callsGrain: false));
        Assert.Equal("handled", await AskAsync(callsGrain: false));
        Assert.Single(cluster.Warnings.Lines, IsAboutFilters);

        Task<string> AskAsync(bool callsGrain) => node.Messages.RequestAsync<bool, string>(Target.All.IncludingSelf(), callsGrain, null, Token);
    }

    [Fact]
    public async Task Client_that_may_not_ask_for_silos_gets_the_cause()
    {
        var guardsAll = true;
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(silo => silo.AddGossip().AddIncomingGrainCallFilter(call => FilterAsync(call, guardsAll && call.Grain is Grain)));
        var client = await cluster.AddClientAsync(static client => client.AddGossip());
        var node = client.Get<GossipNode>();
        Func<Task>[] calls =
        [
            () => node.Messages.SendAsync(Target.All, "price", null, Token).AsTask(),
            () => node.Messages.RequestAsync<string, string>(Target.All, "price", null, Token),
            () => node.Messages.RequestEachAsync<string, string>(Target.All, "price", null, Token).ToListAsync(Token).AsTask(),
            () => node.Topics.PublishAsync("prices", "price", null, Token).AsTask(),
        ];

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.Get<IGrainFactory>().GetGrain<IAmbientGrain>(0).GetAsync("user"));
        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<MemberUnreachableException>(call);
            Assert.Contains("GetHosts failed with UnauthorizedAccessException: No user.", error.Message, StringComparison.Ordinal);
        }

        guardsAll = false;
        silo.Get<GossipNode>().Messages.HandleRequest<string, string>(static (text, _, _) => new(text));
        await Awaiting.UntilAsync(() => node.Messages.HostLink.Silos.Count == 1);
        Assert.Equal("price", await node.Messages.RequestAsync<string, string>(Target.All, "price", null, Token));
    }

    [Theory]
    [InlineData("node.Messages.Use(")]
    [InlineData("node.Messages.UseOutbound(")]
    public void Manual_shows_the_middleware_of_these_tests(string start)
    {
        var example = RepositoryFile.Read("docs", "orleans", "messages.md").Split(start)[1].Split("```")[0];
        var source = RepositoryFile.Read("test", "Orleans.Clustering.Gossip.Tests", "Messages", "CallFilterTests.cs");

        Assert.Contains(string.Concat(example.Split()), string.Concat(source.Split()), StringComparison.Ordinal);
    }

    internal static bool IsAboutFilters(string line) => line.Contains("bypass this host's grain call filters", StringComparison.Ordinal);

    private static Task FilterAsync(IIncomingGrainCallContext call, bool isGuarded) =>
        isGuarded && RequestContext.Get("user") is null ? throw new UnauthorizedAccessException("No user.") : call.Invoke();

    private static IDisposable DemandUser(GossipNode node) => node.Messages.Use((context, next, token) =>
    {
        var isFromLibrary = context.Type < MessageTypeNumber.Unregistered; // such as the cache or SignalR
        if (!isFromLibrary && RequestContext.Get("user") is null)
        {
            throw new UnauthorizedAccessException("No user.");
        }

        return next(context, token);
    });

    private static IDisposable AddUser(GossipNode node, AsyncLocal<string?> currentUser) => node.Messages.UseOutbound((message, next, token) =>
    {
        if (currentUser.Value is { } user)
        {
            RequestContext.Set("user", user);
        }

        return next(message, token);
    });
}
