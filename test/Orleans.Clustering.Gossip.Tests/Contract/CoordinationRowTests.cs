using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Tables;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests the hidden table row that identifies the register of locks and store. It has the stored format of a silo.</summary>
public sealed class CoordinationRowTests
{
    private const string Address = "0.0.0.0:0@0";

    [Fact]
    public void Row_has_the_format_of_a_dead_silo_but_is_none()
    {
        var acceptor = new AcceptorId(global::Gossip.NodeId.Parse("11111111111111111111111111111111"), Guid.AllBitsSet);
        var origin = RegisterOrigin.Create(Guid.AllBitsSet, [acceptor]);
        var row = new global::Gossip.TableRow(Address, new StoredRow(CoordinationRow.Write(origin), Stamp: 1, IsTerminal: true));

        var entry = SiloLastSeen.EntryOf(row);
        Assert.Equal(SiloStatus.Dead, entry.Status);
        Assert.Equal(Address, entry.SiloAddress.ToParsableString());
        Assert.False(SiloRow.IsSilo(row));

        var read = CoordinationRow.Read(row.Value.Span)!;
        Assert.Equal((origin.HistoryId, origin.Configuration), (read.HistoryId, read.Configuration));

        entry.SiloName = "silo";
        Assert.Null(CoordinationRow.Read(SiloRow.Write(entry)));
    }
}
