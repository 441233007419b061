using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging;

public sealed class SendResultValidatorTests
{
    private static readonly TargetResult Handled = new(Node("handled"), SendOutcome.Handled, null);
    private static readonly TargetResult Dead = Answer.MemberLeft.ToResult(Node("dead")).Targets[0];
    private static readonly TargetResult Restarted = Answer.Refused(Refusal.WrongGeneration).ToResult(Node("restarted")).Targets[0];

    [Fact]
    public void Ended_targets_pass_only_beside_one_that_has_handled()
    {
        new SendResult(Dead, Handled, Restarted).EnsureHandled();

        Assert.Contains("has left or died", FailureOf(new(Dead, Restarted)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SendOutcome.Sent, "Delivery.Reliable")]
    [InlineData(SendOutcome.NoHandler, "Add the missing handler")]
    [InlineData(SendOutcome.Failed, "handler's exception")]
    [InlineData(SendOutcome.Refused, "again")]
    [InlineData(SendOutcome.TimedOut, "again")]
    [InlineData(SendOutcome.Unreachable, "again")]
    public void Failure_names_only_the_living_target_that_lacks_it(SendOutcome outcome, string advice)
    {
        var failure = FailureOf(new(Handled, Dead, new(Node("living"), outcome, "why")));

        Assert.StartsWith($"1 of 3 targets may not have received the message: {Node("living")}: {outcome} (why). ", failure, StringComparison.Ordinal);
        Assert.Contains(advice, failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Target_that_forgot_the_sender_counts_as_living() =>
        Assert.Contains($"{Node("living")}", FailureOf(new(Handled, Answer.SenderForgotten.ToResult(Node("living")).Targets[0])), StringComparison.Ordinal);

    [Fact]
    public void Empty_result_fails_with_its_reason()
    {
        Assert.Contains("no node matches", FailureOf(SendResult.Empty), StringComparison.Ordinal);
        Assert.Contains("IncludingSelf()", FailureOf(SendResult.WithoutSender), StringComparison.Ordinal);
    }

    private static NodeInstance Node(string name) => new(NodeId.Derive(nameof(SendResultValidatorTests), name), 1);

    private static string FailureOf(SendResult result) => Assert.Throws<GossipSendException>(result.EnsureHandled).Message;
}
