using System.Text.Json;
using Gossip.Transport;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests the validation of the web options.</summary>
[Real]
public sealed class WebOptionsTests
{
    [Theory]
    [InlineData("wss://node.example/gossip", WebNode.Token, null)]
    [InlineData("ws://127.0.0.1:80/gossip", null, null)]
    [InlineData("wss://node.example/gossip", null, "and any machine could join")]
    [InlineData("ws://node.example/gossip", WebNode.Token, "would not be encrypted")]
    [InlineData("https://node.example/gossip", WebNode.Token, null)]
    [InlineData("http://127.0.0.1/gossip", null, null)]
    [InlineData("https://node.example/gossip", null, "and any machine could join")]
    [InlineData("http://node.example/gossip", WebNode.Token, "would not be encrypted")]
    [InlineData("tcp://127.0.0.1/gossip", WebNode.Token, "the scheme 'tcp'")]
    [InlineData("ws://127.0.0.1:0/", WebNode.Token, "port 0")]
    [InlineData(null, WebNode.Token, "other nodes need an address")]
    [InlineData("ws://127.0.0.1/gossip", "short", "Web.Token")]
    [InlineData("ws://127.0.0.1/gossip", "a token with spaces in it", "Web.Token")]
    public void Invalid_web_options_are_refused_with_the_cause(string? address, string? token, string? problem)
    {
        var options = new GossipOptions { WebOnly = true, Web = new WebOptions { Address = address, Token = token } };
        var failures = Gossip.Node.GossipOptionsValidator.Check(options);
        if (problem is null)
        {
            Assert.Empty(failures);
        }
        else
        {
            Assert.Contains(failures, failure => failure.Contains(problem, StringComparison.Ordinal));
            Assert.DoesNotContain(failures, failure => token is not null && failure.Contains(token, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void WebOnly_with_a_bind_address_is_refused() => Assert.Contains(
        Gossip.Node.GossipOptionsValidator.Check(
            new GossipOptions { WebOnly = true, BindAddress = "127.0.0.1:0", Web = new WebOptions { Address = "ws://127.0.0.1/g" } }),
        static failure => failure.Contains("opens no socket", StringComparison.Ordinal));

    [Fact]
    public void Token_is_not_serialized() =>
        Assert.DoesNotContain(WebNode.Token, JsonSerializer.Serialize(new WebOptions { Token = WebNode.Token }), StringComparison.Ordinal);

    [Theory]
    [InlineData("Bearer " + WebNode.Token, true)]
    [InlineData("bearer  " + WebNode.Token, true)]
    [InlineData("Bearer " + WebNode.Token + "0", false)]
    [InlineData("Bearer ", false)]
    [InlineData("Basic " + WebNode.Token, null)]
    [InlineData("", null)]
    [InlineData(null, null)]
    public void Only_the_complete_token_is_accepted(string? header, bool? accepted) =>
        Assert.Equal(accepted, new BearerTokenComparer(WebNode.Token).Validate(header));
}
