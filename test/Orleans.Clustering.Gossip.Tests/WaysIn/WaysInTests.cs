using System.Reflection;
using Gossip;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Crosses each way into a silo or client with each guard. A stranger and a friend try each cell.</summary>
[Real]
public sealed class WaysInTests
{
    public static TheoryData<Guard> Guards => [.. Enum.GetValues<Guard>()];

    [Theory]
    [MemberData(nameof(Guards))]
    public async Task Guard_stops_each_way_that_it_covers(Guard guard)
    {
        await using var site = await GuardedSite.StartAsync(guard);

        var cells = await Task.WhenAll(Way.All.Select(async way => $"{way.Name}: {await site.TryAsync(way)}"));

        var wrong = cells.Except(Way.All.Select(way => $"{way.Name}: {way.Expect(guard)}"), StringComparer.Ordinal).ToList();
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>A method is a way in if it takes a handler, returns an inbox, maps an endpoint, or configures one of Orleans' listeners.</summary>
    [Fact]
    public void Each_way_in_has_a_row()
    {
        Type[] ofNode = [typeof(GossipMessaging), typeof(GossipTopics), typeof(GossipStreams)];
        var handlers = ofNode.SelectMany(static type => type.GetMethods()).Where(TakesMessages);
        var registrations = typeof(GossipHandlerServiceCollectionExtensions).GetMethods(BindingFlags.Public | BindingFlags.Static)
            .Where(static method => method.Name != nameof(GossipHandlerServiceCollectionExtensions.AddGossipMiddleware));
        var endpoints = typeof(GossipEndpointRouteBuilderExtensions).Assembly.GetExportedTypes()
            .SelectMany(static type => type.GetMethods(BindingFlags.Public | BindingFlags.Static));
        var ports = typeof(SiloConnectionOptions).GetMethods().Where(static method => method.Name.Contains("Inbound", StringComparison.Ordinal));

        var found = handlers.Concat(registrations).Concat(endpoints).Concat(ports)
            .Select(static method => method.IsGenericMethod ? $"{method.DeclaringType!.Name}.{method.Name}<>" : $"{method.DeclaringType!.Name}.{method.Name}");

        Assert.Equal(found.Order(StringComparer.Ordinal), Way.All.Select(static way => way.Method).OfType<string>().Order(StringComparer.Ordinal));
    }

    private static bool TakesMessages(MethodInfo method) =>
        method.GetParameters().Any(static parameter => parameter.ParameterType.IsSubclassOf(typeof(Delegate)) && parameter.Name != "middleware")
        || method.ReturnType == typeof(Task<TopicInbox>);
}
