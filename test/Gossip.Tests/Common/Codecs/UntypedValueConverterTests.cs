using System.Text.Json;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Values without declared types in a <c>MessagePayload</c>.</summary>
public sealed class UntypedValueConverterTests
{
    [Fact]
    public void Dictionary_returns_with_everything_in_it()
    {
        var time = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);
        Dictionary<string, object?> value = new()
        {
            ["text"] = "tea",
            ["count"] = 2,
            ["price"] = 3.5,
            ["large"] = ulong.MaxValue,
            ["yes"] = true,
            ["none"] = null,
            ["bytes"] = new byte[] { 1, 2 },
            ["time"] = time,
            ["list"] = new object?[] { 1, "two", new Dictionary<int, string> { [3] = "three" } },
            ["day"] = DayOfWeek.Tuesday,
        };

        var read = Assert.IsType<Dictionary<string, object?>>(MessagePayload.FromValue(value).ReadValue());

        Assert.Equal(["tea", 2L, 3.5, ulong.MaxValue, true, null, new byte[] { 1, 2 }, time], read.Values.Take(8));
        var list = Assert.IsType<List<object?>>(read["list"]);
        Assert.Equal([1L, "two"], list.Take(2));
        Assert.Equal("three", Assert.IsType<Dictionary<string, object?>>(list[2])["3"]);
        Assert.Equal(2L, read["day"]);
    }

    [Fact]
    public void Other_encodings_are_read_as_the_same_values()
    {
        var json = Assert.IsType<Dictionary<string, object?>>(MessagePayload.FromJson(JsonElement.Parse("""{"a":[1,2.5,"x",null,true]}""")).ReadValue());

        Assert.Equal([1L, 2.5, "x", null, true], Assert.IsType<List<object?>>(json["a"]));
        Assert.Equal("text", MessagePayload.FromValue("text").ReadValue());
        Assert.Equal(PayloadKind.Text, MessagePayload.FromValue("text").Kind);
    }

    [Fact]
    public void Object_with_members_is_refused_with_a_remedy()
    {
        var error = Assert.Throws<PayloadException>(static () => MessagePayload.FromValue(new List<object> { new Version(1, 2), new { Count = 2 } }));

        Assert.Contains("MessagePayload.From(value)", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Value_that_contains_itself_and_damaged_bytes_are_refused()
    {
        List<object?> endless = [];
        endless.Add(endless);

        Assert.Throws<PayloadException>(() => MessagePayload.FromValue(endless));
        Assert.Throws<PayloadException>(static () => new MessagePayload(PayloadKind.MessagePack, new byte[] { 0x92, 1 }).ReadValue());
        Assert.Throws<PayloadException>(static () => new MessagePayload(PayloadKind.Protobuf, new byte[] { 1 }).ReadValue());
    }
}
