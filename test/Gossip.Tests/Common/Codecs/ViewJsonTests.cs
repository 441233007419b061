using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>A web endpoint can return a view as JSON.</summary>
public sealed partial class ViewJsonTests
{
    [Fact]
    public void View_is_serialized_as_plain_JSON()
    {
        var member = new ClusterMember
        {
            Instance = new NodeInstance(new NodeId(10), 7),
            Address = new IPEndPoint(IPAddress.Loopback, 11511),
            State = MemberState.Alive,
            Incarnation = 3,
            IsLocal = true,
            Tags = ["web"],
        };
        var view = new ClusterView(2, member, ImmutableArray.Create(member));
        foreach (var json in (string[])
        [
            JsonSerializer.Serialize(view, JsonSerializerOptions.Web),
            JsonSerializer.Serialize(view, ViewJson.Default.ClusterView),
        ])
        {
            var read = Assert.Single(JsonElement.Parse(json).GetProperty("members").EnumerateArray());
            Assert.Equal("0000000000000000000000000000000a", read.GetProperty("id").GetString());
            Assert.Equal(7, read.GetProperty("instance").GetProperty("generation").GetInt32());
            Assert.Equal("127.0.0.1:11511", read.GetProperty("address").GetString());
            Assert.Equal("Alive", read.GetProperty("state").GetString());
            Assert.Equal("web", read.GetProperty("tags")[0].GetString());
        }
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ClusterView))]
    private sealed partial class ViewJson : JsonSerializerContext;
}
