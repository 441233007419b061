using MessagePack;
using MessagePack.Formatters;
using MessagePack.Resolvers;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests the codec in an application with MessagePack-CSharp 3, whose source generator writes the formatters of the types below.</summary>
public sealed partial class MessagePack3Tests
{
    private static readonly MessagePackCodec[] Codecs = [MessagePackCodec.Default, new(MessagePackSerializerOptions.Standard)];

    [Fact]
    public void Formatters_come_from_the_source_generator_of_version_3()
    {
        Assert.Equal(3, typeof(MessagePackSerializer).Assembly.GetName().Version!.Major);
        Assert.All(
            [typeof(Animal), typeof(IShape), typeof(Account), typeof(Box<int>), typeof(Safe<int>)],
            static type => Assert.Equal(type.Assembly, StandardResolver.Instance.GetFormatterDynamic(type)!.GetType().Assembly));
    }

    [Fact]
    public void Derived_object_is_refused_as_its_base_type() => Assert.All(Codecs, static codec =>
    {
        AssertRefused<Animal>(codec, new Dog());
        AssertRefused(codec, new Pen { Animals = [new Dog()] });
        AssertRefused(codec, new Box<Animal> { Content = new Dog() });
        AssertRefused<Box<int>>(codec, new LabelledBox());
        AssertRefused<Account>(codec, new SavingsAccount());
        AssertRefused<Safe<int>>(codec, new WallSafe());
    });

    [Fact]
    public void Object_that_no_union_names_is_refused() => Assert.All(Codecs, static codec =>
    {
        AssertRefused<IShape>(codec, new Square());
        AssertRefused<IShape>(codec, new Ring());
        AssertRefused(codec, new Pen { Shape = new Square() });
    });

    [Fact]
    public void Declared_types_arrive_whole() => Assert.All(Codecs, static codec =>
    {
        var pen = RoundTrip(codec, new Pen { Animals = [new Animal { Name = "Rex" }], Shape = new Circle { Radius = 2 } });
        Assert.Equal(("Rex", 2), (Assert.Single(pen.Animals).Name, Assert.IsType<Circle>(pen.Shape).Radius));
        Assert.Equal(3, RoundTrip(codec, new Dog { Tricks = 3 }).Tricks);
        Assert.Equal(7, RoundTrip(codec, new Account().Deposit(7)).Balance);
    });

    [Fact]
    public void Formatter_of_the_application_decides_about_derived_objects() =>
        Assert.All(Codecs, static codec => Assert.IsType<GoldCoin>(RoundTrip<Coin>(codec, new GoldCoin())));

    [Fact]
    public void Limit_on_the_decompressed_size_is_kept()
    {
        var compressing = MessagePackSerializerOptions.Standard.WithCompression(MessagePackCompression.Lz4BlockArray);
        var encoded = new MessagePackCodec(compressing).Serialize(new Animal { Name = new string('x', 100_000) });

        Assert.Equal(100_000, WithLimit(200_000).Deserialize<Animal>(encoded).Name.Length);
        Assert.Throws<PayloadException>(() => WithLimit(50_000).Deserialize<Animal>(encoded));

        MessagePackCodec WithLimit(int bytes) => new(compressing.WithSecurity(MessagePackSecurity.TrustedData.WithMaximumDecompressedSize(bytes)));
    }

    private static T RoundTrip<T>(MessagePackCodec codec, T value) => codec.Deserialize<T>(codec.Serialize(value));

    private static void AssertRefused<T>(MessagePackCodec codec, T value) =>
        Assert.Contains("which would return as", Assert.Throws<PayloadException>(() => codec.Serialize(value)).Message, StringComparison.Ordinal);

    [Union(0, typeof(Circle))]
    public interface IShape;

    [MessagePackObject]
    public class Circle : IShape
    {
        [Key(0)]
        public int Radius { get; set; }
    }

    [MessagePackObject]
    public sealed class Ring : Circle;

    [MessagePackObject]
    public sealed class Square : IShape;

    [MessagePackObject]
    public class Animal
    {
        [Key(0)]
        public string Name { get; set; } = "";
    }

    [MessagePackObject]
    public sealed class Dog : Animal
    {
        [Key(1)]
        public int Tricks { get; set; }
    }

    [MessagePackObject]
    public sealed class Pen
    {
        [Key(0)]
        public IReadOnlyList<Animal> Animals { get; set; } = [];

        [Key(1)]
        public IShape? Shape { get; set; }
    }

    [MessagePackObject]
    public class Box<T>
    {
        [Key(0)]
        public T? Content { get; set; }
    }

    public sealed class LabelledBox : Box<int>;

    [MessagePackObject(AllowPrivate = true)]
    public partial class Account
    {
        [Key(0)]
        public int Balance { get; private set; }

        public Account Deposit(int amount)
        {
            Balance += amount;
            return this;
        }
    }

    public sealed class SavingsAccount : Account;

    [MessagePackObject(AllowPrivate = true)]
    public partial class Safe<T>
    {
        [Key(0)]
        public T? Content { get; private set; }
    }

    public sealed class WallSafe : Safe<int>;

    [MessagePackFormatter(typeof(CoinFormatter))]
    public class Coin
    {
        internal sealed class CoinFormatter : IMessagePackFormatter<Coin?>
        {
            public void Serialize(ref MessagePack.MessagePackWriter writer, Coin? value, MessagePackSerializerOptions options) =>
                writer.Write(value is GoldCoin);

            public Coin Deserialize(ref MessagePack.MessagePackReader reader, MessagePackSerializerOptions options) =>
                reader.ReadBoolean() ? new GoldCoin() : new Coin();
        }
    }

    public sealed class GoldCoin : Coin;
}
