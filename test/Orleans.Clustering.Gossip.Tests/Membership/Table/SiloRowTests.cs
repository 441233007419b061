using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Rows of silos keep the fields of later versions, and stay readable for earlier releases.</summary>
[Real]
public sealed class SiloRowTests
{
    /// <summary>A host name with a suffix, in which a later version can put fields while earlier releases still read the table.</summary>
    private const string HostWithFields = "host#CgR6b25lEgJldQ";

    /// <summary>The bytes that both earlier releases write for <see cref="Suspected"/>. They read this row, and refuse it with one more byte.</summary>
    private const string Released =
        "01113132372e302e302e313a313233343540370301000000113132372e302e302e313a3132333435403880b624118a77de0830750000011368"
        + "6f737423436752366232356c45674a6c6451010673696c6f20370104726f6c65030000000400000000208c108a77de0800208c108a77de08";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static MembershipEntry Suspected()
    {
        var entry = Entries.New(7, SiloStatus.Active);
        (entry.HostName, entry.SuspectTimes) = (HostWithFields, [Entries.Vote(8, 1)]);
        return entry;
    }

    [Fact]
    public void Row_with_fields_in_its_host_name_has_the_released_format()
    {
        Assert.Equal(Released, Convert.ToHexStringLower(SiloRow.Write(Suspected())));
        Assert.Equal(Entries.Describe(Suspected()), Entries.Describe(SiloRow.Read(Convert.FromHexString(Released))));
    }

    [Fact]
    public void Row_that_is_cut_short_is_refused()
    {
        var row = SiloRow.Write(Suspected());

        Assert.All(Enumerable.Range(0, row.Length), length => Assert.Throws<InvalidDataException>(() => SiloRow.Read(row.AsMemory(0, length))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Vote_and_change_of_status_keep_unknown_fields(bool writerHasRead)
    {
        await using var cluster = await Providers.StartAsync(2);
        var (reader, writer, table) = (cluster.Table(0), cluster.Table(writerHasRead ? 0 : 1), cluster.Handle(0).Node.Table);
        byte[] unknown = [0x0A, 0x02, 0x65, 0x75];
        var key = SiloRow.KeyOf(Suspected().SiloAddress);
        byte[] row = [.. SiloRow.Write(Suspected()), .. unknown];
        Assert.True(await table.InsertRowAsync(key, row, (await table.ReadAllAsync(Token)).Version, cancellationToken: Token));

        foreach (var status in new[] { SiloStatus.Active, SiloStatus.Dead, SiloStatus.Dead })
        {
            var read = await reader.ReadAll();
            var (entry, etag) = Assert.Single(read.Members);
            entry.SuspectTimes!.Add(Entries.Vote(9, 2));
            entry.Status = status;

            Assert.True(await writer.UpdateRow(entry, etag, read.Version.Next()));

            Assert.Equal(HostWithFields, entry.HostName);
            var stored = (await table.ReadRowAsync(key, Token)).Find(key)!;
            Assert.Equal([.. SiloRow.Write(entry), .. unknown], stored.Value.ToArray());
        }
    }
}
