using System.Text.Json.Serialization;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Tests types that restore their state in callbacks or by population, instead of in setters.</summary>
public sealed class SerializationCallbackTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    [Fact]
    public void Callbacks_run_in_both_formats()
    {
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            var types = new MessageTypeRegistry { DefaultCodec = codec };
            types.Register<Basket>(Type);
            var basket = new Basket();
            basket.Items.AddRange(["tea", "milk"]);

            Assert.Equal(["tea", "milk"], types.Decode<Basket>(types.Encode(basket).Payload).Items);
        }
    }

    [Fact]
    public void Populated_property_without_a_setter_is_refused_by_MessagePack()
    {
        var error = Assert.Throws<MessageTypeException>(() => new MessageTypeRegistry().Register<Populated>(Type));

        Assert.Contains("Add a setter to Items", error.Message, StringComparison.Ordinal);
        new MessageTypeRegistry { DefaultCodec = JsonCodec.Default }.Register<Populated>(Type);
    }

    internal sealed class Basket : IJsonOnSerializing, IJsonOnDeserialized
    {
        private readonly List<string> _items = [];

        public List<string> Items => _items;

        public string Joined { get; set; } = "";

        public void OnSerializing() => Joined = string.Join(',', Items);

        public void OnDeserialized() => Items.AddRange(Joined.Split(','));
    }

    internal sealed class Populated
    {
        private readonly List<string> _items = [];

        public int Number { get; set; }

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<string> Items => _items;
    }
}
