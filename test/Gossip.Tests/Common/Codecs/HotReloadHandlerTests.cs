using System.Reflection;
using System.Reflection.Metadata;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>A resolver stands for the compiler: it hides a property until the reload.</summary>
public sealed class HotReloadHandlerTests
{
    [Fact]
    public void Property_that_a_reload_adds_is_written()
    {
        var isReloaded = false;
        var resolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(info =>
        {
            if (!isReloaded && info.Type == typeof(Tenant))
            {
                info.Properties.RemoveAt(1);
            }
        });
        var types = new MessageTypeRegistry();
        types.Register(200, new JsonSerializerOptions { TypeInfoResolver = resolver }.GetTypeInfo<Tenant>());
        types.Encode(new Tenant { Name = "acme" });

        isReloaded = true;
        var handler = typeof(GossipNode).Assembly.GetCustomAttribute<MetadataUpdateHandlerAttribute>()!.HandlerType;
        handler.GetMethod("UpdateApplication")!.Invoke(null, [null]);

        Assert.Equal(500, types.Decode<Tenant>(types.Encode(new Tenant { Name = "acme", Limit = 500 }).Payload).Limit);
    }

    private sealed class Tenant
    {
        public string? Name { get; set; }

        public int Limit { get; set; }
    }
}
