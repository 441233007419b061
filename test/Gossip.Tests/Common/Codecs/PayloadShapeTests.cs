using System.Collections.ObjectModel;
using System.Net;
using System.Numerics;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Objects of many shapes arrive complete with both codecs and with both kinds of contracts.</summary>
public sealed class PayloadShapeTests
{
    private static readonly NodeId Id = NodeId.Parse("00112233445566778899aabbccddeeff");

    public static TheoryData<string> Shapes => [.. All.Keys];

    private static Dictionary<string, Action<IMessageCodec, bool>> All { get; } = new()
    {
        ["node id"] = Arrives(new Job("resize", Id)),
        ["no node id"] = Arrives(new Job("resize", default)),
        ["node instance"] = Arrives(new OwnedJob("resize", new NodeInstance(Id, ulong.MaxValue))),
        ["metadata"] = Arrives(new Facts("zone", "a", new() { [Id] = 5, [new NodeId(1)] = true })),
        ["addresses"] = Arrives(new Server(new IPEndPoint(IPAddress.IPv6Loopback, 80), IPAddress.Parse("10.0.0.1"), IPNetwork.Parse("10.0.0.0/8"))),
        ["fields"] = Arrives(new PublicFields { Name = "cat", Size = 3 }),
        ["read-only fields"] = Arrives(new ReadOnlyFields("cat")),
        ["tuple"] = Arrives(("cat", 3)),
        ["tuple in a record"] = Arrives(new WithTuple(("cat", 3))),
        ["vector"] = Arrives(new Vector3(1, 2, 3)),
        ["vector in a record"] = Arrives(new Place("here", new Vector3(1, 2, 3))),
        ["set by the constructor"] = Arrives(new SetByConstructor("cat", 3)),
        ["set by one of two constructors"] = Arrives(new SetByOneOfTwoConstructors("cat", 3)),
        ["read-only structure"] = Arrives(new ReadOnlyPoint(3)),
        ["private setters"] = Arrives(PrivateSetters.Make("cat", 3)),
        ["list without a setter"] = Arrives(new GetOnlyList { Items = { "a", "b" } }),
        ["derived types that are named"] = Arrives(new Drawing([new Circle("red", 1.5), new Square("blue", 2)])),
        ["root of a derived type"] = Arrives<Figure>(new Square("blue", 2)),
        ["what only JSON knows"] = Arrives(
            new Loose(JsonNode.Parse("""{"a":[1,2.0]}"""), (Half)1.5, Int128.MaxValue) { Rest = new() { ["x"] = JsonElement.Parse("1") } }),
    };

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Object_arrives_complete_with_every_codec_and_contract(string shape)
    {
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            All[shape](codec, false);
            All[shape](codec, true);
        }
    }

    [Fact]
    public void Metadata_of_every_kind_arrives_unchanged()
    {
        MetadataValue[] values =
        [
            "", "text", true, false, 5, -5L, long.MaxValue, 5UL, ulong.MaxValue, 0.75, 5.0, -0.0, 1e300, double.NaN, double.NegativeInfinity,
            new DateTimeOffset(2026, 7, 30, 1, 2, 3, TimeSpan.FromHours(2)), new byte[] { 1, 2 }, default,
        ];
        foreach (var value in values)
        {
            Arrives(new Facts("x", value))(MessagePackCodec.Default, false);
            Arrives(new Facts("x", value))(JsonCodec.Default, false);
        }
    }

    [Fact]
    public void Derived_object_is_refused_where_its_base_is_declared()
    {
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            var types = new MessageTypeRegistry { DefaultCodec = codec };
            types.Register<Animal>(200);
            types.Register(201, ShapeJson.Default.Zoo);
            var cat = new Cat { Name = "Tom", Lives = 7 };
            Assert.Contains(
                "[JsonDerivedType(typeof(Cat), \"Cat\")]",
                Assert.Throws<PayloadException>(() => types.Encode<Animal>(cat)).Message,
                StringComparison.Ordinal);
            Assert.Contains("Cat", Assert.Throws<PayloadException>(() => types.Encode(new Zoo([cat]))).Message, StringComparison.Ordinal);
            Assert.Equal("Tom", types.Decode<Animal>(types.Encode(new Animal { Name = "Tom" }).Payload).Name);
        }
    }

    [Fact]
    public void Derived_type_is_found_after_a_key_that_is_not_text()
    {
        var types = new MessageTypeRegistry();
        types.Register<Figure>(MessageTypeNumber.FirstUser);
        byte[] map = [0x84, 0x01, 0x02, 0xa5, .. "$type"u8, 0x04, 0xa5, .. "Color"u8, 0xa1, .. "b"u8, 0xa4, .. "Side"u8, 0x03];

        Assert.Equal(new Square("b", 3), types.Decode<Figure>(new MessagePayload(PayloadKind.MessagePack, map)));
    }

    [Fact]
    public void Type_that_cannot_be_read_back_is_refused_at_registration()
    {
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            Refuses<IAnything>(codec, nameof(IAnything), "[JsonDerivedType");
            Refuses<WithInterface>(codec, "WithInterface.Thing", "[JsonDerivedType");
            Refuses<List<WithInterface>>(codec, "WithInterface.Thing", "[JsonDerivedType");
            Refuses<WithDelegate>(codec, "WithDelegate.Callback", "Action");
            Refuses<Stack<int>>(codec, "Stack", "");
            Refuses<List<ReadOnlyCollection<int>>>(codec, "ReadOnlyCollection", "");
            Refuses<WithoutConstructor>(codec, nameof(WithoutConstructor), "[JsonConstructor]");
        }

        static void Refuses<T>(IMessageCodec codec, string member, string remedy)
        {
            var types = new MessageTypeRegistry { DefaultCodec = codec };
            var message = Assert.Throws<MessageTypeException>(() => types.Register<T>(200)).Message;
            Assert.Contains(member, message, StringComparison.Ordinal);
            Assert.Contains(remedy, message, StringComparison.Ordinal);
            types.Register<Pair>(200); // nothing of the refused type is left
        }
    }

    [Fact]
    public void Object_that_hides_its_state_is_refused()
    {
        var (list, record) = (new HiddenList(), new HiddenListOfRecord<string>(7));
        list.Add("tea");
        record.Add("tea");
        using var stream = new MemoryStream([1]);
        using var source = new CancellationTokenSource();
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            Refuses(codec, list, "HiddenList._lines", contract: null);
            Refuses(codec, list, "HiddenList._lines", ShapeJson.Default.HiddenList);
            Refuses(codec, record, "HiddenListOfRecord._lines", contract: null);
            Refuses(codec, record, "HiddenListOfRecord._lines", ShapeJson.Default.HiddenListOfRecordString);
            Refuses(codec, new List<WithBuilder> { new("a", new("text")) }, "WithBuilder.Text", contract: null);
            Refuses(codec, new InvalidOperationException("no stock"), nameof(InvalidOperationException), contract: null);
            Refuses(codec, stream, nameof(MemoryStream), contract: null);
            Refuses(codec, new ClaimsIdentity([new Claim("name", "ann")]), member: "", contract: null); // it has a cycle
            Refuses(codec, new WithToken("a", source.Token), "WithToken", contract: null);
        }

        static void Refuses<T>(IMessageCodec codec, T value, string member, JsonTypeInfo<T>? contract)
        {
            var types = new MessageTypeRegistry { DefaultCodec = codec };
            if (contract is not null)
            {
                types.Register(200, contract);
            }

            Assert.Contains(member, Assert.Throws<PayloadException>(() => types.EncodeValue(value)).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Computed_and_ignored_getters_are_accepted()
    {
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            Accepts(codec, static types => types.Register<Computed>(200));
            Accepts(codec, static types => types.Register(200, ShapeJson.Default.Computed));
        }

        static void Accepts(IMessageCodec codec, Action<MessageTypeRegistry> register)
        {
            var types = new MessageTypeRegistry { DefaultCodec = codec };
            register(types);
            var read = types.Decode<Computed>(types.Encode(new Computed("big cat") { Text = "a b" }).Payload);
            Assert.Equal(("big,cat", "a,b", "BIG CAT"), (string.Join(',', read.Parts), string.Join(',', read.Words), read.Key));
        }
    }

    [Fact]
    public void Codec_without_a_contract_for_a_type_is_refused_at_registration()
    {
        var types = new MessageTypeRegistry();
        Assert.Contains(
            "protobuf",
            Assert.Throws<MessageTypeException>(() => types.Register<Pair>(200, ProtobufCodec.Default)).Message,
            StringComparison.Ordinal);
        types.Register<Pair>(200);
        Assert.Contains("Pair", Assert.Throws<MessageTypeException>(() => types.DefaultCodec = ProtobufCodec.Default).Message, StringComparison.Ordinal);
        Assert.Same(MessagePackCodec.Default, types.DefaultCodec);
    }

    private static Action<IMessageCodec, bool> Arrives<T>(T value) => (codec, isGenerated) =>
    {
        var types = new MessageTypeRegistry { DefaultCodec = codec };
        if (isGenerated)
        {
            types.Register(200, (JsonTypeInfo<T>)ShapeJson.Default.GetTypeInfo(typeof(T))!);
        }
        else
        {
            types.Register<T>(200);
        }

        var read = types.Decode<T>(types.Encode(value).Payload);
        Assert.Equal(Text(value), Text(read));
        if (value is IEquatable<T> && value is not (Drawing or Loose))
        {
            Assert.Equal(value, read);
        }
    };

    /// <summary>Gets all fields of an object, also private ones.</summary>
    private static string Text(object? value) => value switch
    {
        null => "null",
        string or IPAddress or IPEndPoint or IPNetwork or JsonNode or JsonElement or NodeId or MetadataValue or Half or Int128 => $"{value}",
        _ when value.GetType().IsPrimitive => $"{value}",
        System.Collections.IEnumerable values => $"[{string.Join(", ", values.Cast<object>().Select(Text))}]",
        _ => $"{value.GetType().Name}({string.Join(", ", Fields(value.GetType()).Select(field => $"{field.Name}: {Text(field.GetValue(value))}"))})",
    };

    private static IEnumerable<System.Reflection.FieldInfo> Fields(Type? type) => type is null ? [] :
        type.GetFields(
            System.Reflection.BindingFlags.Instance | System.Reflection.BindingFlags.Public
            | System.Reflection.BindingFlags.NonPublic | System.Reflection.BindingFlags.DeclaredOnly)
            .Concat(Fields(type.BaseType));
}
