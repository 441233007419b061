using Xunit;

namespace Gossip.Tests.Node;

public sealed class NodeUpdateTests
{
    [Fact]
    public void Field_of_a_later_version_is_skipped()
    {
        var encoded = new NodeUpdate().Set("load", 3).Encode();
        byte[] numberInField15 = [15 << 3, 1];

        Assert.Equal(encoded, NodeUpdate.Read([.. encoded, .. numberInField15], maxBytes: 1024)?.Encode());
    }
}
