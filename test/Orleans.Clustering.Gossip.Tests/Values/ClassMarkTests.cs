using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Serialization;
using Gossip;
using Xunit;
using Other = Newtonsoft.Json;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The store follows what a class says about itself.</summary>
public sealed class ClassMarkTests
{
    private readonly ValueNode _node = ValueNode.Worker();

    [JsonConverter(typeof(JsonStringEnumConverter))]
    internal enum Named { Open, Paid, Shipped }

    [Other.JsonConverter(typeof(Other.Converters.StringEnumConverter))]
    internal enum NamedForOther { Open, Paid, Shipped }

    internal enum Status { Open, Paid, Shipped }

    internal enum LaterStatus { Open, Reserved, Paid, [JsonStringEnumMemberName("Shipped")] Sent }

    [Fact]
    public void Enumeration_with_a_converter_for_names_survives_a_new_member()
    {
        var order = new Order(Named.Shipped, NamedForOther.Paid, Status.Shipped, Status.Paid, [Named.Paid, (Named)9]);

        var later = ReadAs<LaterOrder>(_node.Store(order));

        Assert.Equal((LaterStatus.Sent, LaterStatus.Paid, LaterStatus.Sent, LaterStatus.Paid), (later.First, later.Second, later.Third, later.Fourth));
        Assert.Equal([LaterStatus.Paid, (LaterStatus)9], later.History);
    }

    [Fact]
    public void Enumeration_is_a_number_in_messages_and_earlier_entries()
    {
        Assert.Equal(2L, _node.Send(Named.Shipped).ReadValue());
        Assert.Equal(2L, _node.Store(Status.Shipped).ReadValue());
        Assert.Equal(Named.Shipped, _node.Read<Named>(MessagePayload.FromValue(2)));
        Assert.Contains("no member 'Lost'", Assert.Throws<PayloadException>(() => _node.Read<Named[]>(MessagePayload.FromValue((string[])["Lost"]))).Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Member_that_another_serializer_ignores_is_not_written_but_still_read(bool isJson)
    {
        _node.Types.DefaultCodec = isJson ? global::Gossip.JsonCodec.Default : _node.Types.DefaultCodec;
        var user = new User { Password = "secret", Pin = "secret", Hash = "kept" };
        var earlier = MessagePayload.FromValue(new Dictionary<string, object> { ["Password"] = "old" });

        Assert.DoesNotContain("secret", TextOf(_node.Store(user)) + TextOf(_node.Send(user)), StringComparison.Ordinal);
        Assert.Equal(("kept", "old"), (_node.Pass(user).Hash, _node.Read<User>(earlier).Password));
    }

    [Fact]
    public void What_cannot_be_followed_is_refused()
    {
        var silo = ValueNode.Silo();

        Assert.Matches(@"^Contract\.Password .*\[DataMember\]", RefusalOf(_node, new Contract { Password = "secret" }));
        Assert.Contains("DeclareConverterHarmless<Card>", RefusalOf(_node, new Card("4111")), StringComparison.Ordinal);
        Assert.Contains("DeclareConverterHarmless<Card>", RefusalOf(silo, new Card("4111")), StringComparison.Ordinal);
        Assert.Contains("Member.Password is left out", RefusalOf(silo, (Payment.Sample, new Member { Password = "secret" })), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", TextOf(silo.Store(new Member { Password = "secret" })), StringComparison.Ordinal);

        _node.Types.DeclareConverterHarmless<Card>();
        Assert.Equal(new Card("4111"), _node.Pass(new Card("4111")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Member_can_be_renamed_under_the_name_in_its_attribute(bool isJson)
    {
        _node.Types.DefaultCodec = isJson ? global::Gossip.JsonCodec.Default : _node.Types.DefaultCodec;

        var later = ReadAs<LaterAccount>(_node.Store(new Account(500, "eu", 3)));

        Assert.Equal(new LaterAccount(500, "eu", 3), later);
        Assert.Equal(new Account(500, "eu", 3), ReadAs<Account>(_node.Store(later)));
    }

    [Fact]
    public void Required_member_that_was_renamed_fails_the_read_but_an_added_or_removed_one_does_not()
    {
        var renamed = MessagePayload.FromValue(new Dictionary<string, object> { ["Name"] = "acme", ["Post"] = "a" });

        Assert.Matches("has 'Post', and lacks 'Mail'", Assert.Throws<PayloadException>(() => _node.Read<Tenant>(renamed)).Message);
        Assert.Matches("has 'Post', and lacks 'Mail'", Assert.Throws<PayloadException>(() => _node.Read<RequiredTenant>(renamed)).Message);
        Assert.Equal(new OptionalTenant("acme"), _node.Read<OptionalTenant>(renamed));
        Assert.Equal("acme", _node.Read<Tenant>(MessagePayload.FromValue(new Dictionary<string, object> { ["Name"] = "acme" })).Name);
        Assert.Equal("acme", _node.Receive<Tenant>(renamed).Name);
    }

    private static string RefusalOf<T>(ValueNode node, T value) => Assert.Throws<PayloadException>(() => node.Store(value)).Message;

    private static string TextOf(MessagePayload payload) => Encoding.Latin1.GetString(payload.Encoded.Span);

    /// <summary>Reads an entry as another release does, which lacks the class that the entry names.</summary>
    private T ReadAs<T>(MessagePayload stored) =>
        _node.Read<T>(new(stored.Kind, Encoding.Latin1.GetBytes(TextOf(stored).Replace("ClassMark", "ClassMask", StringComparison.Ordinal))));

    internal sealed record Order(
        Named First,
        NamedForOther Second,
        [property: JsonConverter(typeof(JsonStringEnumConverter))] Status Third,
        [property: Other.JsonConverter(typeof(Other.Converters.StringEnumConverter))] Status? Fourth,
        Named[] History);

    internal sealed record LaterOrder(LaterStatus First, LaterStatus Second, LaterStatus Third, LaterStatus? Fourth, LaterStatus[] History);

    internal sealed record Account(
        [property: Other.JsonProperty("limit")] int Limit,
        [property: Other.JsonProperty("pk")] string Region,
        [property: DataMember(Name = "max_users")] int MaxUsers);

    internal sealed record LaterAccount(
        [property: Other.JsonProperty("limit")] int CreditLimit,
        [property: Other.JsonProperty("pk")] string Partition,
        [property: DataMember(Name = "max_users")] int Seats);

    internal sealed record Tenant(string Name, string Mail);

    internal sealed record OptionalTenant(string Name, string? Mail = null);

    [GenerateSerializer]
    internal sealed record Card([property: Other.JsonConverter(typeof(OtherReverser))] string Number);

    internal sealed class RequiredTenant
    {
        public required string Name { get; init; }

        public required string Mail { get; init; }
    }

    internal sealed class User
    {
        [Other.JsonIgnore]
        public string? Password { get; set; }

        [IgnoreDataMember]
        public string? Pin { get; set; }

        [Other.JsonIgnore]
        [JsonInclude]
        public string? Hash { get; set; }
    }

    [DataContract]
    internal sealed class Contract
    {
        public string? Password { get; set; }
    }

    [GenerateSerializer]
    internal sealed class Member
    {
        [Id(0)]
        [Other.JsonIgnore]
        public string? Password { get; set; }
    }
}
