using MessagePack;
using MessagePack.Formatters;
using MessagePack.Resolvers;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Types with the attributes of the library MessagePack, and its options.</summary>
public sealed class MessagePackLibraryTests
{
    private static readonly Parcel Sample =
        new() { Number = 7, Inner = new Plain(1, "x"), Shape = new Dot { X = 3 }, Ids = new() { [new NodeId(5)] = Tone.Dark } };

    [Fact]
    public void Annotated_type_has_the_bytes_of_the_MessagePack_library()
    {
        var value = new Dot { X = 3, Name = "d" };
        var bytes = MessagePackCodec.Default.Serialize(value);
        Assert.Equal(MessagePackSerializer.Serialize(value, cancellationToken: TestContext.Current.CancellationToken), bytes);
        Assert.Equal("93c003a164", Convert.ToHexStringLower(bytes));
        Assert.Equal(3, MessagePackCodec.Default.Deserialize<Dot>(bytes).X);
        Assert.Equal("9200" + "93c003a164", Convert.ToHexStringLower(MessagePackCodec.Default.Serialize<IShape>(value)));
    }

    [Fact]
    public void Annotated_type_reads_a_value_from_before_its_attributes() =>
        Assert.Equal(3, MessagePackCodec.Default.Deserialize<Dot>(Convert.FromHexString("82a15803a44e616d65a164")).X);

    [Fact]
    public void Annotated_and_plain_types_can_contain_each_other()
    {
        foreach (var codec in (MessagePackCodec[])
        [
            MessagePackCodec.Default,
            new(MessagePackSerializerOptions.Standard),
            new(MessagePackSerializerOptions.Standard.WithCompression(MessagePackCompression.Lz4BlockArray)),
        ])
        {
            var read = codec.Deserialize<Outer>(codec.Serialize(new Outer("o", [Sample]))).Parcels[0];
            Assert.Equal((7, 1, "x", 3), (read.Number, read.Inner!.Number, read.Inner.Text, ((Dot)read.Shape!).X));
            Assert.Equal(Tone.Dark, read.Ids![new NodeId(5)]);
        }
    }

    [Fact]
    public void Annotated_types_need_no_contract()
    {
        var types = new MessageTypeRegistry();
        types.Register<Parcel>(
            200,
            new MessagePackCodec(
                MessagePackSerializerOptions.Standard.WithResolver(CompositeResolver.Create([new PlainFormatter()], [StandardResolver.Instance]))));
        Assert.Equal(7, types.Decode<Parcel>(types.Encode(new Parcel { Number = 7, Inner = new Plain(1, "") }).Payload).Number);
        Assert.Contains("Plain.Text", Assert.Throws<PayloadException>(() => types.Encode(Sample)).Message, StringComparison.Ordinal); // its formatter drops it
    }

    [Fact]
    public void Custom_formatter_replaces_the_contract()
    {
        var codec = new MessagePackCodec(MessagePackSerializerOptions.Standard.WithResolver(CompositeResolver.Create(new PlainFormatter())));
        var bytes = codec.Serialize(new List<Plain> { new(5, "") });
        Assert.Equal("9105", Convert.ToHexStringLower(bytes));
        Assert.Equal(5, codec.Deserialize<List<Plain>>(bytes)[0].Number);
    }

    [Fact]
    public void Wrong_use_of_an_attribute_throws_at_registration() =>
        Assert.Contains(
            nameof(TwiceTheSame),
            Assert.Throws<MessageTypeException>(() => new MessageTypeRegistry().Register<TwiceTheSame>(200)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void Annotated_type_with_private_members_arrives_complete()
    {
        foreach (var codec in (MessagePackCodec[])[MessagePackCodec.Default, new(MessagePackSerializerOptions.Standard)])
        {
            Assert.Equal(3, codec.Deserialize<AnnotatedPrivateSetter>(codec.Serialize(AnnotatedPrivateSetter.Make(3))).Size);
            Assert.Equal(3, codec.Deserialize<NamedPrivateSetter>(codec.Serialize(NamedPrivateSetter.Make(3))).Size);
            Assert.Equal(3, codec.Deserialize<AnnotatedPrivateField>(codec.Serialize(AnnotatedPrivateField.Make(3))).GetSize());
            Assert.Equal(6, codec.Deserialize<AnnotatedByConstructor>(codec.Serialize(new AnnotatedByConstructor(3))).GetTwice());
        }
    }

    [Fact]
    public void Annotated_member_that_the_receiver_cannot_set_is_refused() => Assert.Contains(
        "AnnotatedGetter.Lines",
        Assert.Throws<PayloadException>(() => new MessageTypeRegistry().Encode(new AnnotatedGetter { Lines = { "a" } })).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Derived_annotated_object_is_refused_where_no_union_names_it()
    {
        foreach (var codec in (MessagePackCodec[])[MessagePackCodec.Default, new(MessagePackSerializerOptions.Standard)])
        {
            var error = Assert.Throws<PayloadException>(() => codec.Serialize<List<Vehicle>>([new Vehicle(), new Truck { Load = 3 }]));
            Assert.Matches(@"has a Truck, which would return as a Vehicle.*\[Union\]", error.Message);
            error = Assert.Throws<PayloadException>(() => codec.Serialize(new Parcel { Shape = new Dash { X = 3 } }));
            Assert.StartsWith("Parcel.Shape", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Annotated_objects_that_are_too_deep_are_refused()
    {
        var loop = new Chain();
        loop.Next = loop;
        Assert.Throws<PayloadException>(() => MessagePackCodec.Default.Serialize(loop));
        Assert.Throws<PayloadException>(() => MessagePackCodec.Default.Deserialize<Chain>(Enumerable.Repeat((byte)0x91, 100_000).Append((byte)0xc0).ToArray()));
    }

    private sealed record Outer(string Name, List<Parcel> Parcels);

    private sealed class PlainFormatter : IMessagePackFormatter<Plain?>
    {
        public void Serialize(ref MessagePack.MessagePackWriter writer, Plain? value, MessagePackSerializerOptions options) => writer.Write(value?.Number ?? 0);

        public Plain Deserialize(ref MessagePack.MessagePackReader reader, MessagePackSerializerOptions options) => new(reader.ReadInt32(), "");
    }
}

