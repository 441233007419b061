using System.Text.Json.Serialization;
using Gossip;
using Gossip.Coordination;
using Gossip.Messaging;
using Gossip.SiloProgram.Values;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The bytes that versions 0.5 to 0.12 have stored and sent, in each of their layouts. They must never change.</summary>
public sealed class TwoFormTests
{
    private const string Text = "a text that both forms share";

    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private static readonly DateTime Noon = new(2026, 7, 1, 12, 0, 0, DateTimeKind.Unspecified);

    /// <summary>The first digits of each entry are the kind of its payload.</summary>
    private static readonly Dictionary<string, string> Frozen = new(StringComparer.Ordinal)
    {
        ["whole"] = "0483D908246F726C65616E73C4596C7740F9080412001A4532065B5D30016CEF68AF1F74776F2D666F726D732E7669736974E8E84039612074657874"
            + "207468617420626F746820666F726D732073686172658100A0F14668D7DE08E8E0220832065B5D6160EF2BA54775657374BC61207465787420746861"
            + "7420626F746820666F726D73207368617265A24174D6FF6A450140",
        ["shared"] = "0483D908246F726C65616E73C4466C7740F9080412001A00220832065B5D6160EF2BB2012FC41E32065B5D30016CEF68AF1F74776F2D666F726D732E"
            + "7669736974E8E84039081CC40B8100A0F14668D7DE08E8E0A54775657374BC612074657874207468617420626F746820666F726D73207368617265A2"
            + "4174D6FF6A450140",
        ["Orleans first"] = "0632065B5D30016CEF68AF1F74776F2D666F726D732E7669736974E8E84039612074657874207468617420626F746820666F726D7320736861726581"
            + "00A0F14668D7DE08E8E0B1877BDD080412001A00220832065B5D6160EF2BB20117C40882A54775657374BC1E1CC409A24174D6FF6A45014045000000"
            + "D908246F726C65616E73",
        ["by name"] = "0482A54775657374BC612074657874207468617420626F746820666F726D73207368617265A24174D6FF6A450140",
        ["Orleans alone"] = "0632065B5D30016CEF68AF1F74776F2D666F726D732E7669736974E8E84039612074657874207468617420626F746820666F726D7320736861726581"
            + "00A0F14668D7DE08E8E0",
        ["list"] = "049283D908246F726C65616E73C45277F4F65F080412001A466C361D4B20000521E8E84039612074657874207468617420626F746820666F726D7320"
            + "73686172658100A0F14668D7DE08E8E020E8E84005626F8100A0F14668D7DE08E8E0E02200A54775657374BC612074657874207468617420626F7468"
            + "20666F726D73207368617265A24174D6FF6A45014082A54775657374A2626FA24174D6FF6A450140",
        ["without id"] = "0483D908246F726C65616E73C4198B98AF11080412001A0BC3DCDF6B20001D019226E022003001A64E756D62657207A44E6F7465A3736561",
        ["message"] = "070804122D82A54775657374BC612074657874207468617420626F746820666F726D73207368617265A24174D6FF6A4501401A4532065B5D30016CEF"
            + "68AF1F74776F2D666F726D732E7669736974E8E84039612074657874207468617420626F746820666F726D732073686172658100A0F14668D7DE08E8"
            + "E0220832065B5D6160EF2B2801",
    };

    private readonly MessageTypeRegistry _silo = new();
    private readonly MessageTypeRegistry _plain = new();

    public TwoFormTests() => _silo.AddCodec(new OrleansCodec(Services));

    public static TheoryData<string> Layouts => [.. Frozen.Keys];

    [Theory]
    [InlineData("whole", DateTimeKind.Unspecified, true)]
    [InlineData("shared", DateTimeKind.Unspecified, true)]
    [InlineData("Orleans first", DateTimeKind.Unspecified, true)]
    [InlineData("by name", DateTimeKind.Utc, false)]
    [InlineData("Orleans alone", DateTimeKind.Unspecified, true)]
    public void Silo_reads_each_layout(string layout, DateTimeKind kind, bool knowsItsType)
    {
        var entry = Entry(layout, _silo);

        Assert.Equal(ValueText.Of(new Visit(Text, DateTime.SpecifyKind(Noon, kind))), ValueText.Of(entry.Read<Visit>()));
        Assert.Equal(knowsItsType, entry.Read<Happened>() is Visit);
    }

    [Theory]
    [InlineData("whole")]
    [InlineData("shared")]
    [InlineData("Orleans first")]
    [InlineData("by name")]
    public void Worker_and_another_type_read_by_name(string layout)
    {
        Assert.Equal(Text, Entry(layout, _plain).Read<Visit>().Guest);
        Assert.Equal(Text, Entry(layout, _silo).Read<Summary>().Guest);
        Assert.Equal(["Guest", "At"], ((IDictionary<string, object?>)Entry(layout, _plain).Value.ReadValue()!).Keys);
    }

    [Fact]
    public void List_and_members_of_only_one_form_are_read_whole()
    {
        var room = Entry("without id", _silo).Read<Room>();

        Assert.Equal((7, "sea", 1234), (room.Number, room.Note, room.Code));
        Assert.Equal(
            ValueText.Of(new List<Visit> { new(Text, Noon), new("bo", Noon) }), ValueText.Of(Entry("list", _silo).Read<List<Visit>>()));
    }

    [Fact]
    public void Member_that_has_got_an_id_since_is_filled_from_the_other_form()
    {
        var bundle = StoredBundle.Open(PayloadKind.MessagePack, PayloadOf("without id").Encoded).Bundle!;

        var room = new BundleReader<LaterRoom>(_silo.Orleans!, bundle, () => _plain.Decode<LaterRoom>(bundle.Common)).Read(ValuePurpose.Stored);

        Assert.Equal((7, "sea", 1234, 2), (room.Renamed, room.Note, room.Code, room.Beds));
    }

    [Fact]
    public void Message_is_read_by_silos_and_workers()
    {
        var message = BundleFormat.Open(BundleFormat.Kind, PayloadOf("message").Encoded);

        Assert.Equal(ValueText.Of(new Visit(Text, Noon)), ValueText.Of(_silo.Decode<Happened>(message)));
        Assert.Equal(Text, _plain.Decode<Visit>(message).Guest);
    }

    [Theory]
    [InlineData("whole")]
    [InlineData("shared")]
    [InlineData("Orleans first")]
    public void Copy_of_an_entry_keeps_its_bytes(string layout)
    {
        var copy = (SetEntry)new StoreTransaction().Set("copy", Entry(layout, _silo).Value).Build().Edits[0];

        Assert.Equal(Frozen[layout], $"{(int)copy.Kind:X2}{Convert.ToHexString(copy.Value.Span)}");
    }

    [Fact]
    public void Edited_value_is_not_read_from_its_outdated_second_form()
    {
        var edited = PayloadOf("whole").Encoded.ToArray();
        edited[edited.AsSpan().LastIndexOf("share"u8)] = (byte)'S';

        Assert.EndsWith("Share", StoreEntry.Create("key", new(PayloadKind.MessagePack, edited), 1, _silo).Read<Visit>().Guest, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Layouts))]
    [Slow]
    public void Damage_gives_only_typed_errors(string layout)
    {
        var (random, payload) = (new Random(1), PayloadOf(layout));
        for (var round = 0; round < 1500; round++)
        {
            var bytes = payload.Encoded.ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next();
            bytes = round % 3 == 0 ? bytes[..random.Next(bytes.Length)] : bytes;
            var opened = layout == "message" ? BundleFormat.Open(payload.Kind, bytes) : StoredBundle.Open(payload.Kind, bytes);
            _ = new StoreTransaction().Set("key", opened);
            Assert.True(Record.Exception(() => _silo.Decode<Happened>(opened, ValuePurpose.Stored)) is null or PayloadException, Convert.ToHexString(bytes));
        }
    }

    private static MessagePayload PayloadOf(string layout)
    {
        var bytes = Convert.FromHexString(Frozen[layout]);
        return new((PayloadKind)bytes[0], bytes.AsMemory(1));
    }

    private static StoreEntry Entry(string layout, MessageTypeRegistry types) => StoreEntry.Create("key", PayloadOf(layout), 1, types);

    [GenerateSerializer, Alias("two-forms.happened")]
    internal record Happened;

    [GenerateSerializer, Alias("two-forms.visit")]
    internal sealed record Visit(string Guest, DateTime At) : Happened;

    internal sealed record Summary(string Guest);

#pragma warning disable ORLEANS0004 // the omitted [Id] is the subject
    [GenerateSerializer, Alias("two-forms.room")]
    internal sealed class Room
    {
        [Id(0)]
        public int Number { get; set; }

        public string? Note { get; set; }

        [Id(1), JsonIgnore]
        public int Code { get; set; }
    }
#pragma warning restore ORLEANS0004

    /// <summary>The same class in a later release.</summary>
    [GenerateSerializer]
    internal sealed class LaterRoom
    {
        [Id(0)]
        public int Renamed { get; set; }

        [Id(2)]
        public string? Note { get; set; } = "none";

        [Id(1), JsonIgnore]
        public int Code { get; set; }

        [Id(3)]
        public int Beds { get; set; } = 2;
    }
}
