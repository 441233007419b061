using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Codecs;
using Xunit;

namespace Gossip.Tests.Codecs;

public sealed class ConverterCheckTests
{
    private static readonly int[] Numbers = [.. Enumerable.Range(0, 300), int.MaxValue];

    [Theory]
    [InlineData("{0}")]
    [InlineData("SKU-{0}")]
    [InlineData("C{0:D6}")]
    [InlineData("{0:D12}")]
    [InlineData("urn:shop:v2:{0}:2")]
    public void Label_around_a_number_hides_nothing(string format) =>
        Assert.Equal(Numbers, Shown(Numbers, number => string.Format(CultureInfo.InvariantCulture, format, number)));

    [Fact]
    public void Label_around_a_guid_or_a_text_hides_nothing()
    {
        Assert.Single(Shown([Guid.AllBitsSet], static id => $"cus_{id:N}"));
        Assert.Single(Shown([Guid.Empty], static id => $"order/{id}"));
        Assert.Single(Shown(["north east"], static name => $"tenant:{name}"));
    }

    [Fact]
    public void Amount_in_a_format_with_separators_hides_nothing() =>
        Assert.Single(Shown([12.50m], static amount => string.Create(CultureInfo.InvariantCulture, $"{amount:N2} EUR")));

    [Fact]
    public void Cipher_that_has_the_digits_of_its_secret_by_chance_still_hides_it()
    {
        Assert.Empty(Shown(Numbers, static number => Convert.ToBase64String(Cipher(number))));
        Assert.Empty(Shown(Numbers, static number => BitConverter.ToString(Cipher(number))));
        Assert.Empty(Shown(Numbers, static number => Array.ConvertAll(Cipher(number), static each => (int)each)));
        Assert.Empty(Shown(Numbers, static number => new { KeyVersion = 1, Data = Cipher(number) }));
        Assert.Empty(Shown(["act"], static _ => "redacted"));
    }

    [Fact]
    public void Converter_that_encrypts_only_some_values_hides_those() =>
        Assert.Equal([int.MaxValue], Shown(Numbers, static number => number < 1000 ? $"PIN-{Convert.ToHexString(Cipher(number))}" : $"PIN-{number}"));

    [Fact]
    public void Converter_that_refuses_the_sample_shows_only_whole_words()
    {
        Assert.Single(Shown([7], static number => $"{checked((byte)number)} EUR"));
        Assert.Empty(Shown([7], static number => $"EUR{checked((byte)number)}"));
    }

    private static byte[] Cipher(int number) => SHA256.HashData(BitConverter.GetBytes(number));

    private static T[] Shown<T>(T[] contents, Func<T, object> write)
    {
        var info = new JsonSerializerOptions(JsonSerializerOptions.Default) { Converters = { new Converter<T>(write) } }.GetTypeInfo(typeof(Id<T>));
        var check = new ConverterCheck(info);
        return Array.FindAll(contents, content => check.ShowsAll(JsonSerializer.SerializeToElement(new Id<T>(content), info), new Id<T>(content)));
    }

    private abstract record TypedId<T>(T Content);

    private sealed record Id<T>(T Content) : TypedId<T>(Content);

    private sealed class Converter<T>(Func<T, object> write) : JsonConverter<Id<T>>
    {
        public override Id<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, Id<T> value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, write(value.Content));
    }
}
