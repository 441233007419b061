using System.Numerics;
using System.Text.Json;
using Gossip.Codecs;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Nodes of the first version and of this one share a cluster.</summary>
public sealed class WireCompatibilityTests
{
    private static readonly IMessageCodec[] Codecs = [MessagePackCodec.Default, JsonCodec.Default];

    /// <summary>The bytes are equal, so each version reads those of the other.</summary>
    [Fact]
    public void Objects_have_the_same_bytes_as_in_the_first_version()
    {
        Same("Everything", Everything.Sample());
        Same("Small", new Small(7) { Extra = "x" });
        Same("Renamed", new Renamed { Name = "n", Rare = "r", Secret = "s" });
        Same("Object", new Dictionary<string, object?> { ["a"] = 1L, ["b"] = new object?[] { 1.5, null, "x", true, new byte[] { 1 } } });
        Same("Json", new Dictionary<string, JsonElement> { ["j"] = JsonElement.Parse("""{"a":[1,-1,1.5,"x",null,{}]}""") });
        Same("SetByConstructor", new SetByConstructor("cat", 3));
        Same("SetByOneOfTwoConstructors", new SetByOneOfTwoConstructors("cat", 3));
        Same("PrivateSetters", PrivateSetters.Make("cat", 3));
        Same("GetOnlyList", new GetOnlyList { Items = { "a", "b" } });

        static void Same<T>(string name, T value)
        {
            foreach (var codec in Codecs)
            {
                var payload = MessagePayload.From(value, codec, PayloadContracts.Reflect<T>());
                Assert.Equal(FirstVersionBytes.Of(name, codec), payload.Encoded.ToArray());
                Assert.Equal(JsonSerializer.Serialize(value), JsonSerializer.Serialize(Read<T>(name, codec)));
            }
        }
    }

    /// <summary>The first version lost a part of these. The rest arrives.</summary>
    [Fact]
    public void Objects_that_the_first_version_truncated_are_still_read()
    {
        foreach (var codec in Codecs)
        {
            Assert.Equal(new Facts("zone", default), Read<Facts>("Facts", codec));
            Assert.Equal(new Place("here", Vector3.Zero), Read<Place>("Place", codec));
            Assert.Null(Read<PublicFields>("PublicFields", codec).Name);
        }

        Assert.Equal(new WithTuple(default), Read<WithTuple>("WithTuple", JsonCodec.Default));
    }

    private static T Read<T>(string name, IMessageCodec codec) =>
        codec.Decode(FirstVersionBytes.Of(name, codec), JsonSerializerOptions.Web.GetTypeInfo<T>());
}
