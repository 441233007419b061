using Gossip.Silos;
using Gossip.Tests.Messaging;
using Gossip.Tests.Swim;
using Xunit;

namespace Gossip.Tests.Silos;

[Virtual]
public sealed class SiloNoticeBroadcasterTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_tells_a_connected_client_whether_or_not_it_is_its_contact(bool isContact)
    {
        var member = MessagingCluster.Of(1).Nodes[0];
        var client = TestNodes.Instance('c');
        member.Client = client;
        member.ClientDirectory.OnSeen(client, default, polls: isContact);
        List<NodeInstance> told = [];
        var notices = new SiloNoticeBroadcaster(member, new SiloDirectory(member), member.Topics.Exchange, (to, _, _) =>
        {
            told.Add(to);
            return Task.CompletedTask;
        });

        await notices.GiveAsync(isStopping: false, TestContext.Current.CancellationToken);

        Assert.Equal([client], told);
    }
}
