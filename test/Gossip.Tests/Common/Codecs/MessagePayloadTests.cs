using Xunit;

namespace Gossip.Tests.Codecs;

public sealed class MessagePayloadTests
{
    [Fact]
    public void Copy_shares_only_memory_that_the_payload_owns()
    {
        byte[] bytes = [1, 2, 3];
        var owned = new MessagePayload(PayloadKind.Bytes, bytes).Copy();
        var borrowed = new MessagePayload(PayloadKind.Bytes, bytes);

        Assert.True(owned.Copy().Encoded.Span.Overlaps(owned.Encoded.Span));
        Assert.False(borrowed.Copy().Encoded.Span.Overlaps(bytes));
        Assert.False(owned.WithContent(borrowed).Copy().Encoded.Span.Overlaps(bytes));
    }
}
