using Xunit;

namespace Gossip.Tool.Tests;

public sealed class GrainConnectionCheckTests
{
    [Theory]
    [InlineData("authenticated authenticated", "ok", "They need the key.")]
    [InlineData("encrypted encrypted", "ok", "are encrypted")]
    [InlineData("encrypted authenticated encrypted", "note", "only Authenticated: silo-1.")]
    [InlineData("open encrypted authenticated open", "note", "are Open: silo-0, silo-3.")]
    public void Finding_names_the_silos_that_keep_the_level_low(string levels, string verdict, string text)
    {
        var silos = levels.Split(' ').Select(Silo).ToList();

        var finding = Assert.Single(GrainConnectionCheck.Run(silos, hasKey: true)).ToString();

        Assert.StartsWith(verdict, finding, StringComparison.Ordinal);
        Assert.Contains(text, finding, StringComparison.Ordinal);
        Assert.Empty(GrainConnectionCheck.Run(silos, hasKey: false));
    }

    private static ClusterMember Silo(string level, int number)
    {
        var metadata = new Dictionary<string, MetadataValue> { ["orleans.silo"] = $"127.0.0.1:11111@{number}" };
        if (level != "open")
        {
            metadata["orleans.connections"] = level;
        }

        return new(NodeId.Derive("test", $"silo-{number}")) { Name = $"silo-{number}", Metadata = new(metadata) };
    }
}
