using Xunit;

namespace Gossip.Tests.Primitives;

public class NodeIdTests
{
    private const string Digits = "01960f9b72ca7a519efa47c12f42a138";

    [Theory]
    [InlineData(Digits)]
    [InlineData("01960F9B72CA7A519EFA47C12F42A138")]
    [InlineData("01960f9b-72ca-7a51-9efa-47c12f42a138")]
    [InlineData("{01960f9b-72ca-7a51-9efa-47c12f42a138}")]
    public void Node_id_is_read_from_digits_and_uuid_notation(string text) => Assert.Equal(Digits, NodeId.Parse(text).ToString());

    [Theory]
    [InlineData("")]
    [InlineData("01960f9b72ca7a519efa47c12f42a13")]
    [InlineData("01960f9b72ca7a519efa47c12f42a1381")]
    [InlineData("01960f9b72ca7a519efa47c12f42a13g")]
    [InlineData("+1960f9b72ca7a519efa47c12f42a138")]
    [InlineData(" 1960f9b72ca7a519efa47c12f42a138")]
    [InlineData("00000000000000000000000000000000")]
    public void Invalid_node_id_is_refused_with_a_hint(string text)
    {
        Assert.False(NodeId.TryParse(text, null, out var id));
        Assert.True(id.IsNone);
        Assert.Contains("32 hexadecimal digits", Assert.Throws<FormatException>(() => NodeId.Parse(text)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_id_text_bytes_and_order_agree()
    {
        var id = NodeId.Parse(Digits);
        Span<byte> bytes = stackalloc byte[NodeId.Size];
        id.Write(bytes);
        Span<char> text = stackalloc char[2 * NodeId.Size];

        Assert.Equal(Digits, Convert.ToHexStringLower(bytes));
        Assert.Equal(id, NodeId.Read(bytes));
        Assert.True(id.TryFormat(text, out var written, default, null));
        Assert.Equal(Digits, text[..written].ToString());
        Assert.Equal("01960f9b", id.Prefix);
        Assert.False(id.TryFormat(text[1..], out _, default, null));
        Assert.True(id > NodeId.Parse("00ffffffffffffffffffffffffffffff"));
        Assert.True(id < NodeId.Parse("01960f9b72ca7a519efa47c12f42a139"));
    }

    [Fact]
    public void Derived_node_id_has_a_fixed_value() =>
        Assert.Equal("470b532ab4a2e9ca9bda3513068c26f6", NodeId.Derive("default", "127.0.0.1:11511").ToString());

    [Fact]
    public void Derived_node_id_differs_by_cluster_and_address()
    {
        var id = NodeId.Derive("a", "b:1");

        Assert.Equal(id, NodeId.Derive("a", "b:1"));
        Assert.NotEqual(id, NodeId.Derive("a", "b:2"));
        Assert.NotEqual(id, NodeId.Derive("ab", ":1"));
        Assert.Throws<ArgumentException>(() => NodeId.Derive("", "b:1"));
        Assert.Throws<ArgumentException>(() => NodeId.Derive("a", ""));
    }

    /// <summary>No node of another test has this id, so none knows a name for it.</summary>
    [Fact]
    public void Node_instance_without_a_name_prints_its_prefix_and_generation() =>
        Assert.Equal("7e57ab1e@1a2b", new NodeInstance(NodeId.Parse("7e57ab1e" + Guid.NewGuid().ToString("N")[8..]), 0x1a2b).ToString());
}
