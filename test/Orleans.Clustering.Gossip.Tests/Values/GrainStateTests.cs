using System.Collections.ObjectModel;
using System.Net;
using Gossip;
using Gossip.SiloProgram.Values;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Linq;
using Newtonsoft.Json.Serialization;
using Shop;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Grain state returns as it was saved, or its write is refused.</summary>
public sealed class GrainStateTests(StateStorage storage) : IClassFixture<StateStorage>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Defaults_and_hidden_members_return_over_their_initializers(bool hasSettingsOf013)
    {
        using var configured = new StateStorage(options =>
        {
            if (hasSettingsOf013)
            {
                options.JsonSerializerSettings.DefaultValueHandling = DefaultValueHandling.Include;
                options.JsonSerializerSettings.NullValueHandling = NullValueHandling.Include;
                options.JsonSerializerSettings.ObjectCreationHandling = ObjectCreationHandling.Replace;
            }
        });
        var state = new WithInitializers<int> { Limit = 0, IsOpen = false, Contact = null, ByName = { ["Ann"] = 1 } }.With(note: null);
        state.Roles.Clear();

        Assert.Equal(ValueText.Of(state), ValueText.Of(configured.Pass(state)));
        Assert.Equal(ValueText.Of(new WithInitializers<int>()), ValueText.Of(configured.Pass(new WithInitializers<int>())));
        Assert.Equal(Payment.Sample, configured.Pass(Payment.Sample));
        Assert.Equal(new Links(null, null, default), configured.Pass(new Links(null, null, default)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Object_that_initializers_share_is_never_filled(bool isWrittenBy013)
    {
        var state = new Profile { Contact = new("ann") };
        var stored = isWrittenBy013 ? storage.OfOrleans.Serialize(state) : storage.Write(state);

        var read = storage.Read<Profile>(new(stored.ToString().Replace("guest", "admin", StringComparison.Ordinal)));

        Assert.Equal(("ann", "ann", "admin"), (read.Contact.Mail, read.Shown.Mail, Assert.Single(read.Roles)));
        Assert.Equal(("none", "guest"), (new Profile().Contact.Mail, Assert.Single(new Profile().Roles)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void View_of_a_stored_collection_does_not_empty_it(bool isWrittenBy013)
    {
        var state = new WithViews { Orders = new(["tea", "milk"]), Lines = [new() { Text = "rice" }] };

        var read = storage.Read<WithViews>(isWrittenBy013 ? storage.OfOrleans.Serialize(state) : storage.Write(state));

        Assert.Equal(["tea", "milk"], read.Orders);
        Assert.Equal("rice", Assert.Single(read.Lines).Text);
    }

    [Fact]
    public void Static_list_that_a_getter_returns_is_not_changed()
    {
        var stored = storage.OfOrleans.Serialize(new WithViews { Region = "north" }).ToString().Replace("oslo", "rome", StringComparison.Ordinal);

        storage.Read<WithViews>(new(stored));

        Assert.Equal(["oslo"], WithViews.CitiesByRegion["north"]);
    }

    [Fact]
    public void Private_list_is_filled_through_the_getters_that_lead_to_it()
    {
        var state = new WithPrivateParts();
        state.Nested.Add("tea");
        state.Wrapped.Add("milk");

        var read = storage.Read<WithPrivateParts>(storage.OfOrleans.Serialize(state));

        Assert.Equal(["tea", "milk"], [.. read.Nested, .. read.Wrapped]);
    }

    [Fact]
    public void Collection_without_a_setter_keeps_what_its_constructor_has_arranged()
    {
        var state = new Watched();
        state.Items.Add("tea");
        state.Lines.Add("milk");

        var read = storage.Pass(state);
        read.Items.Add("sugar");

        Assert.Equal(["tea", "sugar"], read.Items);
        Assert.Equal(["milk"], read.Lines);
        Assert.Equal("sugar", read.Latest);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Object_that_its_owner_has_arranged_keeps_what_is_not_stored(bool isWrittenBy013)
    {
        var state = new Arranged { Items = { "tea" }, Part = { Count = 3 } };

        var read = storage.Read<Arranged>(isWrittenBy013 ? storage.OfOrleans.Serialize(state) : storage.Write(state));
        read.Items.Add("sugar");

        Assert.Equal(("sugar", 3), (read.Latest, read.Part.Count));
        Assert.Same(read, read.Part.Owner);
    }

    [Fact]
    public void Structure_that_was_never_set_is_not_written()
    {
        using var strict = new StateStorage(static options => options.AllowAllTypes = false);

        Assert.True(strict.Pass(new Unset { Count = 1 }) is { Count: 1, Token: null });
    }

    [Fact]
    public void Code_that_runs_in_a_reader_neither_changes_nor_refuses_a_state()
    {
        var read = storage.Pass(new Versioned { Name = "tea" });

        Assert.Equal((1, "tea"), (read.Version, read.Display));
        Assert.Empty(read.Tags!);
    }

    [Fact]
    public void Values_that_JSON_would_change_return_equal_also_to_the_settings_of_Orleans()
    {
        object[] simple = [7, 7L, 7U, (short)7, (byte)7, 1.10m, 0.5f, 0.5, 'x', "x", Guid.AllBitsSet, TimeSpan.FromDays(1), DayOfWeek.Friday];
        var state = new Carrying<(object[], Stack<int>, decimal, decimal?)>((simple, new([1, 2, 3]), 50m, 12345678901234567890.10m));

        Assert.Equal(ValueText.Of(state), ValueText.Of(storage.Pass(state)));
        Assert.Equal(
            ValueText.Of(state), ValueText.Of(storage.OfOrleans.Deserialize<Carrying<(object[], Stack<int>, decimal, decimal?)>>(storage.Write(state))));
    }

    [Fact]
    public void What_Orleans_and_Newtonsoft_convert_is_accepted()
    {
        var links = new Links(storage.Grains.GetGrain<IAmbientGrain>(7), IPAddress.Parse("10.0.0.4"), GrainId.Create("a", "b"));
        var marked = new Marked { At = DateTime.UnixEpoch.AddTicks(1), Password = "hunter2", Json = new() { ["count"] = 1 } };

        Assert.Equal(links, storage.Pass(links));
        Assert.True(storage.Pass(marked) is { Password: null, Json.Count: 1 } read && read.At == DateTime.UnixEpoch);
    }

    [Fact]
    public void Field_behind_a_property_that_encrypts_is_not_written() =>
        Assert.DoesNotContain("4111", storage.Write(new Wallet { Card = "4111" }).ToString(), StringComparison.Ordinal);

    [Fact]
    public void State_that_would_change_is_refused_with_its_member_and_remedy()
    {
        Dictionary<string, int> anyCase = new(StringComparer.OrdinalIgnoreCase);

        Assert.Matches(@"^WithHidden\._content [^\[]*\[NonSerialized\].* \[Id\]", RefusalOf(new WithHidden<int>(7)));
        Assert.Matches(@"^Page\.Total .* collection", RefusalOf(new Page<int> { Total = 3 }));
        Assert.Matches(@"^Carrying\.Value would lose its comparer.* initializer", RefusalOf(new Carrying<Dictionary<string, int>>(anyCase)));

        string RefusalOf<T>(T state) => Assert.Throws<PayloadException>(() => storage.Write(state)).Message;
    }

    [Fact]
    public void Plain_state_is_not_read_back_unless_its_keys_or_depth_are_at_risk()
    {
        Carrying<List<ReadBackTests.Counted>> plain = new([new("tea", 2)]);
        storage.Write(plain);
        var before = ReadBackTests.Counted.Created.Value;
        var deep = Enumerable.Range(0, 100).Aggregate((Ring?)null, static (next, _) => new Ring { Next = next });

        storage.Write(plain);

        Assert.Equal(before, ReadBackTests.Counted.Created.Value);
        Assert.Throws<PayloadException>(() => storage.Write(new Dictionary<string, string>(StringComparer.Ordinal) { ["$ref"] = "1" }));
        Assert.Throws<PayloadException>(() => storage.Write(deep));
        Assert.True(storage.Pass(Ring.Closed()) is var ring && ring.Next!.Next == ring);
    }

    [Fact]
    public void Class_that_Orleans_would_not_read_is_refused_with_its_remedy()
    {
        using var strict = new StateStorage(static options => options.AllowAllTypes = false);

        // Orleans allows each type of an assembly that has its name, as this one does.
        var error = Assert.Throws<PayloadException>(() => strict.Write(new System.Net.Cookie("a", "b")));

        Assert.Contains("[GenerateSerializer]", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Other_providers_and_contracts_of_the_application_stay_as_they_are()
    {
        using var chosen = new StateStorage(static options => options.JsonSerializerSettings.ContractResolver = new CamelCasePropertyNamesContractResolver());
        var state = new WithInitializers<int> { Limit = 0 };
        storage.Write(state);

        Assert.DoesNotContain("Limit", storage.OfOrleans.Serialize(state).ToString(), StringComparison.Ordinal);
        Assert.Equal(chosen.OfOrleans.Serialize(state).ToString(), chosen.Write(state).ToString());
    }

    [GenerateSerializer]
    internal sealed record Links(IAmbientGrain? Friend, IPAddress? Address, GrainId Owner);

    internal sealed record Contact(string Mail);

    internal sealed class Profile
    {
        private static readonly Contact Nobody = new("none");
        private static readonly List<string> UsualRoles = ["guest"];

        public Contact Shown => Contact;

        public Contact Contact { get; set; } = Nobody;

        public List<string> Roles { get; } = UsualRoles;
    }

    internal sealed class Watched
    {
        private readonly List<string> _content = [];

        public Watched() => Items.CollectionChanged += (_, _) => Latest = Items.LastOrDefault();

        public ObservableCollection<string> Items { get; } = [];

        public List<string> Lines => _content;

        public string? Latest { get; private set; }
    }

    internal sealed class Arranged
    {
        public Arranged()
        {
            Items.CollectionChanged += (_, _) => Latest = Items.LastOrDefault();
            Part = new() { Owner = this };
        }

        public ObservableCollection<string> Items { get; set; } = [];

        public OwnedPart Part { get; set; }

        [JsonIgnore]
        public string? Latest { get; private set; }
    }

    internal sealed class OwnedPart
    {
        [JsonIgnore]
        public Arranged? Owner { get; set; }

        public int Count { get; set; }
    }

    internal sealed class Unset
    {
        public int Count { get; set; }

        public System.Numerics.Vector3 Position { get; set; }

        public CancellationToken Cancellation { get; set; }

        public JToken? Token { get; set; }
    }

    internal sealed class Versioned
    {
        public int Version { get; private set; }

        public string? Name
        {
            get;
            set
            {
                field = value;
                Version++;
            }
        }

        public string? Display { get => field ?? Name; set; }

        public List<string>? Tags { get; set; }

        [System.Runtime.Serialization.OnDeserialized]
        private void Complete(System.Runtime.Serialization.StreamingContext _) => Tags ??= [];
    }

    internal sealed class Marked
    {
        [JsonConverter(typeof(UnixDateTimeConverter))]
        public DateTime At { get; set; }

        [JsonIgnore]
        public string? Password { get; set; }

        public JObject? Json { get; set; }
    }

    [GenerateSerializer]
    internal sealed class Wallet
    {
        [Id(0)]
        private string _number = "";

        [JsonConverter(typeof(OtherReverser))]
        public string Card { get => _number; set => _number = value; }
    }

    internal sealed class WithViews
    {
        public static Dictionary<string, List<string>> CitiesByRegion { get; } = new() { [""] = [], ["north"] = ["oslo"] };

        /// <summary>It comes first, so it has the first mention of each line.</summary>
        public IReadOnlyList<Line> Shown => Lines;

        public List<Line> Lines { get; set; } = [];

        public Queue<string> Orders { get; set; } = [];

        public IReadOnlyCollection<string> Waiting => Orders;

        public string Region { get; set; } = "";

        public List<string> Cities => CitiesByRegion[Region];

        internal sealed class Line
        {
            public string Text { get; set; } = "";
        }
    }

    internal sealed class WithPrivateParts
    {
        private readonly Lazy<List<string>> _nested = new();
        private readonly List<string> _items = [];

        public List<string> Nested => _nested.Value;

        public Collection<string> Wrapped => new(_items);
    }
}

/// <summary>Stands for a converter of Newtonsoft.Json that encrypts.</summary>
internal sealed class OtherReverser : JsonConverter<string>
{
    public override void WriteJson(JsonWriter writer, string? value, JsonSerializer serializer) => writer.WriteValue(string.Concat(value!.Reverse()));

    public override string ReadJson(JsonReader reader, Type objectType, string? existingValue, bool hasExistingValue, JsonSerializer serializer) =>
        string.Concat(((string)reader.Value!).Reverse());
}
