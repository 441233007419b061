using Gossip.Messaging;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging;

public sealed class FailureNumberTests
{
    [Fact]
    public void Numbers_never_change() => Assert.Equal(
        "Other Stopping Restarted Expired Overloaded LibraryBusy UnknownEncoding TooLarge ClientUnreachable ClientLeft SenderForgotten SilentSilo "
        + "NotLeader Unreadable",
        string.Join(' ', Enumerable.Range(0, 14).Select(static number => (FailureReason)number)));

    [Theory]
    [InlineData(Refusal.Stopping, "880101")]
    [InlineData(Refusal.NotLeader, "88010C")]
    public void Refusal_has_its_number_after_its_text(string text, string field)
    {
        var writer = new WireWriter(new byte[1024]);

        AnswerFields.Write(ref writer, AnswerFields.Of(MessageKind.Reply, default, Answer.Refused(text), count: 1));

        Assert.EndsWith(field, Convert.ToHexString(writer.Written), StringComparison.Ordinal);
    }
}
