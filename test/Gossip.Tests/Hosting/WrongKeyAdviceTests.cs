using Gossip.Tests.Security;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.Tests.Hosting;

[Real]
public sealed class WrongKeyAdviceTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failed_call_names_the_key_and_not_the_seeds(bool isClient)
    {
        await using var cluster = new LocalCluster();
        var seed = await cluster.AddAsync(cluster.Options(static options => options.EncryptionKeys.Add(GossipKeys.Generate())));
        var stranger = await cluster.AddAsync(cluster.Options(options =>
        {
            options.EncryptionKeys.Add(GossipKeys.Generate());
            options.Seeds.Add(LocalCluster.Address(seed));
            options.Client = isClient;
            options.BindAddress = isClient ? null : options.BindAddress;
            options.Table = new TableOptions { OperationTimeout = TimeSpan.FromMilliseconds(200) };
        }));
        await Awaiting.UntilAsync(() => stranger.RuntimeOrNull!.Seeds.LastFailure?.Failure == JoinFailure.KeyMismatch);

        var error = await Assert.ThrowsAsync<TableUnavailableException>(() => stranger.Table.ReadAllAsync(Token));

        Assert.Contains("Compare EncryptionKeys", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("InitialNodes", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "the first of 2 in EncryptionKeys. It comes from Gossip:EncryptionKeys in the host's configuration")]
    [InlineData(false, "the first of 1 in EncryptionKeys. It comes from code.")]
    public async Task Log_says_where_the_first_key_comes_from(bool isInherited, string expected)
    {
        var log = new LogLines();
        var (inherited, own) = (SealBench.Key, SealBench.OtherKey); // two random keys can have the same id, which a node refuses
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(isInherited ? [new("Gossip:EncryptionKeys:0", inherited)] : []).Build();
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddSingleton<ILoggerFactory>(log)
            .AddGossip(options => options.EncryptionKeys.Add(own)).BuildServiceProvider();

        var node = services.GetRequiredService<GossipNode>();

        Assert.Equal(GossipKeys.Describe(isInherited ? inherited : own).Id, node.Keys.Primary);
        Assert.Equal(1, log.Count(expected));
        Assert.Equal(0, log.Count(inherited) + log.Count(own));
    }
}
