using System.Collections.Immutable;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests how a silo learns of versions of the table that Orleans did not announce to it.</summary>
public sealed class TableVersionMonitorTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)] // Orleans joins a read that began before the version existed, such as its own read of every minute
    public async Task New_version_is_read_even_if_an_older_read_is_under_way(int reads)
    {
        await using var silo = ProviderHandle.Silo("watch", static options => options.BindAddress = "127.0.0.1:0");
        var orleans = new Membership(reads, latest: 7);

        await silo.Part<TableVersionMonitor>().RefreshAsync(orleans, new MembershipVersion(7)).WaitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(new MembershipVersion(7), orleans.CurrentSnapshot.Version);
        Assert.Equal(reads, orleans.Reads);
    }

    [Fact]
    public async Task Version_that_a_new_table_does_not_have_is_not_awaited()
    {
        await using var silo = ProviderHandle.Silo("watch", static options => options.BindAddress = "127.0.0.1:0");
        var orleans = new Membership(reads: 1, latest: 7);

        await silo.Part<TableVersionMonitor>().RefreshAsync(orleans, new MembershipVersion(8)).WaitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(2, orleans.Reads);
    }

    /// <summary>Orleans' view, which has the latest version after a number of reads.</summary>
    private sealed class Membership(int reads, int latest) : IClusterMembershipService
    {
        public int Reads { get; private set; }

        public ClusterMembershipSnapshot CurrentSnapshot =>
            new(ImmutableDictionary<SiloAddress, ClusterMember>.Empty, new MembershipVersion(Reads < reads ? 1 : latest));

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => throw new NotSupportedException();

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default)
        {
            Reads++;
            return ValueTask.CompletedTask;
        }

        public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException();
    }
}
