using Gossip.Swim;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Tests two running processes with the same node id. The first keeps it, the second is refused, and both log the cause.</summary>
[Virtual]
public sealed class DuplicateIdentityTests
{
    private const string Id = "01960f9b72ca7a519efa47c12f42a138";
    private const string Complaint = "uses this node's identity";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task First_node_keeps_a_duplicate_id_and_both_log_why(bool asksTheFirst)
    {
        var (firstLog, secondLog) = (new LogLines(), new LogLines());
        await using var cluster = new LocalCluster();
        var other = await cluster.AddAsync();
        var options = cluster.Options(options => options.NodeId = Id);
        options.Seeds.Add(LocalCluster.Address(other));
        await using var first = await GossipNode.StartAsync(options, firstLog, cancellationToken: Cancellation);
        await other.SeesAsync(first.Id, MemberState.Alive);

        var asked = asksTheFirst ? first : other;
        options = cluster.Options(options => options.NodeId = Id);
        options.Seeds.Add(LocalCluster.Address(asked));
        await using var second = await GossipNode.StartAsync(options, secondLog, cancellationToken: Cancellation);

        Assert.Contains("Give each process its own NodeId", await secondLog.FirstAsync("Could not join"), StringComparison.Ordinal);
        var complaint = await firstLog.FirstAsync(Complaint);
        Assert.Contains(LocalCluster.Address(second), complaint, StringComparison.Ordinal);
        Assert.Contains(Id, complaint, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(first.Instance, other.View.Find(first.Id)!.Instance);
        Assert.Equal(MemberState.Alive, other.View.Find(first.Id)!.State);
        Assert.Single(second.View.Members);
    }

    [Fact]
    public void Identity_conflict_warning_leaves_the_holder_unchanged()
    {
        var host = EngineHarness.Started('a', 'b');
        var holder = EngineHarness.Started('b', 'a');
        var second = new EngineHarness(TestNodes.Options('b') with { Self = TestNodes.Instance('b', 9), Endpoint = TestNodes.Endpoint('z') });
        second.Do((engine, now) => engine.Start(now, joining: true));
        second.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), 1));

        host.Receive(new PacketSource(default, 1), second.Take().Single().Bytes);
        var sent = host.Take().Where(packet => packet.To == TestNodes.Endpoint('b'))
            .ToLookup(static packet => TestPacket.Messages(packet.Bytes).Any(static message => message.Kind == MessageKind.Ping));
        Assert.Single(sent[true]); // the holder may have crashed, so it is probed at once
        var warning = Assert.Single(sent[false]);
        holder.Receive(new PacketSource(TestNodes.Endpoint('a'), 0), warning.Bytes);

        var conflict = Assert.Single(holder.Events, item => item.Kind == EngineEventKind.IdentityConflict);
        Assert.Equal(TestNodes.Endpoint('z'), conflict.Endpoint);
        Assert.Equal(TestNodes.Instance('b'), holder.Engine.Table.Local.Instance);
        Assert.Equal(TestNodes.Endpoint('b'), holder.Engine.Table.Local.Endpoint);
        Assert.Equal(TestNodes.Endpoint('b'), host.Member('b').Endpoint);
    }
}
