using Gossip.ByteStreams;
using Gossip.Node;
using Gossip.Primitives;
using Gossip.Tests.Messaging;
using Xunit;

namespace Gossip.Tests.Primitives;

/// <summary>Text from other nodes must not start a new log line, control a terminal, or change the text direction.</summary>
[Virtual]
public sealed class UntrustedTextTests
{
    private const int Type = MessagingCluster.Type;
    private const string Nasty = "one\r\ntwo\u001b[31m\u202Eeerht\u2028four";
    private const string Clean = "one  two?[31m?eerht four";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null, "")]
    [InlineData("a plain text", "a plain text")]
    [InlineData("Größe: 日本 👩‍🚀 نص", "Größe: 日本 👩‍🚀 نص")]
    [InlineData(Nasty, Clean)]
    [InlineData("\u009b1m\u200f\udb40\udc41", "?1m??")]
    public void Foreign_text_keeps_letters_and_loses_control_characters(string? text, string expected) => Assert.Equal(expected, UntrustedText.Clean(text));

    [Theory]
    [InlineData("abcdef", 6, "abcdef")]
    [InlineData("abcdefg", 6, "abcdef…")]
    [InlineData("abcde👩x", 6, "abcde…")]
    public void Long_text_is_cut_at_a_whole_character(string text, int length, string expected) => Assert.Equal(expected, UntrustedText.Clean(text, length));

    [Fact]
    public async Task Remote_errors_are_cleaned_in_exceptions_and_results()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var request = b.Messages.HandleRequest(Type, (_, _) => throw new InvalidOperationException(Nasty));
        using var message = b.Messages.Handle(Type, (_, _) => throw new InvalidOperationException(Nasty));
        var error = await Assert.ThrowsAsync<RemoteHandlerException>(
            () => cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token)));
        Assert.Equal(Clean, error.RemoteMessage);
        Assert.EndsWith(Clean, error.Message, StringComparison.Ordinal);
        var result = await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
        Assert.EndsWith($"Failed ({Clean})", result.ToString(), StringComparison.Ordinal);
    }

    /// <summary>A node of another version, or one that is hostile, does not clean what it sends.</summary>
    [Fact]
    public void Remote_error_that_its_sender_did_not_clean_is_cleaned()
    {
        var utf8 = System.Text.Encoding.UTF8.GetBytes(Nasty);
        Assert.Equal(Clean, StreamTermination.FromWire((int)StreamAbortReason.Aborted, utf8).Text);
        Assert.Equal(
            $"x: Refused ({Clean})",
            SendResult.Describe(default, SendOutcome.Refused, Nasty).Replace($"{default(NodeInstance)}", "x", StringComparison.Ordinal));
    }

    /// <summary>The error of a connection can quote what a web server answered.</summary>
    [Fact]
    public async Task Error_of_a_connection_is_cleaned_in_the_result()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.Network.Faults = new Faults { Full = 1 };
        a.ConnectionError = new IOException(Nasty);
        var result = await cluster.Run(
            a.Messages
                .SendAsync(
                    Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[a.MaxDatagramSize]), new SendOptions { Delivery = Delivery.BestEffort }, Token)
                .AsTask());
        Assert.Equal((SendOutcome.Unreachable, Clean), (result.Targets[0].Outcome, result.Targets[0].Error));
    }

    [Fact]
    public void Errors_quote_options_and_addresses_clean_and_shortened()
    {
        var tail = new string('x', 1000);
        var address = Assert.Throws<GossipAddressException>(() => GossipAddress.Parse(Nasty + tail)).Message;
        Assert.Contains($"'{Clean}xxx", address, StringComparison.Ordinal);
        Assert.DoesNotContain(new string('x', 100), address, StringComparison.Ordinal);

        var options = new GossipOptions { Seeds = { Nasty }, Tags = { Nasty + tail }, NodeId = Nasty };
        Assert.All(GossipOptionsValidator.Check(options), failure => Assert.Equal(UntrustedText.Clean(failure), failure));
    }

    [Fact]
    public void Payload_error_contains_no_line_breaks()
    {
        var payload = new MessagePayload(PayloadKind.Json, System.Text.Encoding.UTF8.GetBytes("{\"a\\nb\":\"c\"}"));
        var error = Assert.Throws<PayloadException>(
            () => JsonCodec.Default.Decode<Dictionary<string, int>>(payload.Encoded, ForeignTextJson.Default.DictionaryStringInt32));
        for (Exception? each = error; each is not null; each = each.InnerException)
        {
            Assert.DoesNotContain('\n', each.Message);
        }
    }
}

[System.Text.Json.Serialization.JsonSerializable(typeof(Dictionary<string, int>))]
internal sealed partial class ForeignTextJson : System.Text.Json.Serialization.JsonSerializerContext;
