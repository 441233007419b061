using System.Reflection;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The names of Orleans that the provider matches as text, and that no other test pins. ARCHITECTURE.md#names-of-orleans lists all.</summary>
public sealed class OrleansNamesTests
{
    [Theory]
    [InlineData("Orleans.Runtime.Placement.Rebalancing.ActivationRebalancerWorker, Orleans.Runtime")] // LocalGrains
    [InlineData("Orleans.Transactions.Abstractions.ITransactionCommitter`1, Orleans.Transactions")] // ImmovableClasses
    [InlineData("Orleans.EventSourcing.LogStorage.LogStateWithMetaDataAndETag`1, Orleans.EventSourcing")] // GossipGrainStorage
    [InlineData("Orleans.EventSourcing.StateStorage.GrainStateWithMetaDataAndETag`1, Orleans.EventSourcing")] // GossipGrainStorage
    public void Type_keeps_its_name(string name) => Assert.NotNull(Type.GetType(name, throwOnError: false));

    [Fact]
    public void Exchange_of_the_repartitioner_keeps_its_name()
    {
        var target = Type.GetType("Orleans.Placement.Repartitioning.IActivationRepartitionerSystemTarget, Orleans.Core", throwOnError: true);

        Assert.NotNull(target?.GetMethod("AcceptExchangeRequest"));
    }

    [Fact]
    public void Gateways_of_a_client_keep_their_names()
    {
        Assert.True(OrleansGateways.AreNamesKnown);
        Assert.True(GatewayBuckets.AreNamesKnown);
    }

    [Fact]
    public void Parts_of_streams_keep_their_names_and_a_missing_one_fails_the_start()
    {
        Assert.NotNull(new Streaming.Gossip.OrleansInternals());

        var error = Assert.Throws<OrleansConfigurationException>(static () => new Streaming.Gossip.OrleansInternals(typeof(IGrain).Assembly));

        Assert.Matches("AddGossipStreams cannot deliver events, because Orleans.Core.Abstractions .* lacks IStreamProviderRuntime", error.Message);
    }

    [Fact]
    public void State_of_a_grain_keeps_its_name() =>
        Assert.NotNull(typeof(Grain<object>).GetProperty("State", BindingFlags.Instance | BindingFlags.NonPublic));

    [Fact]
    public void Trace_source_of_grain_calls_keeps_its_name()
    {
        var sources = Type.GetType("Orleans.Diagnostics.ActivitySources, Orleans.Core.Abstractions", throwOnError: true);
        var name = sources?.GetField("ApplicationGrainActivitySourceName")?.GetValue(null) as string;

        Assert.Equal("Microsoft.Orleans.Application", name);
    }
}
