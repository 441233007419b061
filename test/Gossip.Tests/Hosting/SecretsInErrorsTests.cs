using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Addresses that hold a secret by mistake. Their errors reach logs and <c>gossip doctor</c>.</summary>
public sealed class SecretsInErrorsTests
{
    [Theory]
    [InlineData("wss://ann:hunter2@node.example/gossip")]
    [InlineData("wss://ann:hunter2/x@node.example/gossip")]
    [InlineData("wss://ann:hunter2#x@y@node.example/gossip")]
    [InlineData("wss://hunter2@node.example/gossip")]
    [InlineData("ann:hunter2@node.example:11511")]
    [InlineData("https://node.example/gossip?token=hunter2")]
    [InlineData("node.example:6379,password=hunter2")]
    [InlineData("10.0.0.4|wss://ann:hunter2@node.example/gossip")]
    [InlineData("10.0.0.4, wss://ann:hunter2@node.example/gossip")]
    public void Error_names_the_host_and_no_secret(string address)
    {
        GossipOptions[] mistaken =
        [
            new() { Seeds = { address } }, new() { Web = { Address = address } }, new() { AdvertiseAddress = address }, new() { BindAddress = address },
        ];

        Assert.All(mistaken, static options =>
        {
            var error = $"{Assert.Throws<GossipOptionsException>(() => GossipNode.Create(options))}";
            Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal);
            Assert.Contains("node.example", error, StringComparison.Ordinal);
        });
    }
}
