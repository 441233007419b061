using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Registers;

[Real]
public sealed class AnnouncementPublisherTests
{
    [Fact]
    public async Task Notice_that_does_not_fit_is_published_when_there_is_space()
    {
        var clock = new TestClock();
        var facts = new NarrowFacts { TimeProvider = clock };
        var refusals = 0;
        using var stop = new CancellationTokenSource();
        var publisher = new AnnouncementPublisher(new RegisterGossipKeys("notice", "height"), facts, _ => refusals++, stop.Token);
        publisher.SetAnnouncement(new PaxosAnnouncement { ReplicaId = Guid.AllBitsSet }, height: -1);
        await Awaiting.UntilAsync(() => AfterAWhile() && facts.Refused > 2);
        Assert.Equal(1, refusals); // it is reported once
        facts.HasRoom = true;
        await Awaiting.UntilAsync(() => AfterAWhile() && facts.Told == 1);
        await stop.CancelAsync();
        await publisher.DisposeAsync();

        bool AfterAWhile()
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            return true;
        }
    }

    private sealed class NarrowFacts : StubContext
    {
        public bool HasRoom { get; set; }

        public int Refused { get; private set; }

        public int Told { get; private set; }

        public override Task AnnounceAsync(string key, MetadataValue? value, CancellationToken cancellationToken)
        {
            if (!HasRoom)
            {
                Refused++;
                throw new MetadataLimitException("The size in bytes of all tags and metadata", 2, 1, "Store less.");
            }

            Told++;
            return Task.CompletedTask;
        }
    }
}
