using Gossip.Primitives;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

public class EvidenceLogTests
{
    private const int Kept = 32;

    [Fact]
    public void Full_case_file_keeps_the_latest_entries()
    {
        var file = new EvidenceLog();
        for (var i = 0; i < Kept + 3; i++)
        {
            file.Add(new Instant(i), TestNodes.Id('b'), EvidenceKind.DirectProbeTimedOut);
        }

        Assert.Equal(Enumerable.Range(3, Kept).Select(i => new Instant(i)), file.ToArray().Select(entry => entry.At));
    }

    [Fact]
    public void Accusers_are_listed_once_in_the_order_of_accusation()
    {
        var file = new EvidenceLog();
        file.Add(new Instant(1), TestNodes.Id('d'), EvidenceKind.Accused);
        file.Add(new Instant(2), TestNodes.Id('b'), EvidenceKind.IndirectProbeFailed);
        file.Add(new Instant(3), TestNodes.Id('c'), EvidenceKind.Accused);
        file.Add(new Instant(4), TestNodes.Id('d'), EvidenceKind.Accused);

        Assert.Equal([TestNodes.Id('d'), TestNodes.Id('c')], file.Accusers());
    }
}
