using System.Collections.Immutable;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Gossip.Tests.Codecs;

internal sealed record Job(string Name, NodeId SendResultTo);

internal sealed record OwnedJob(string Name, NodeInstance Owner);

internal sealed record Facts(string Name, MetadataValue Value, Dictionary<NodeId, MetadataValue>? More = null)
{
    public bool Equals(Facts? other) =>
        other is not null && Name == other.Name && Value == other.Value
        && (More ?? []).OrderBy(pair => pair.Key).SequenceEqual((other.More ?? []).OrderBy(pair => pair.Key));

    public override int GetHashCode() => Value.GetHashCode();
}

internal sealed record Server(IPEndPoint Address, IPAddress Gateway, IPNetwork Network);

internal sealed class PublicFields
{
    public string? Name;
    public int Size;
}

internal sealed class ReadOnlyFields
{
    public readonly string? Name;

    public ReadOnlyFields()
    {
    }

    public ReadOnlyFields(string name) => Name = name;
}

internal sealed record WithTuple((string Name, int Size) Value);

internal sealed record Place(string Name, Vector3 Position);

internal sealed class SetByConstructor(string name, int size)
{
    public string Name { get; } = name;

    public int Size { get; } = size;
}

internal sealed class SetByOneOfTwoConstructors
{
    public SetByOneOfTwoConstructors()
    {
    }

    public SetByOneOfTwoConstructors(string name, int size) => (Name, Size) = (name, size);

    public string? Name { get; }

    public int Size { get; }
}

internal readonly struct ReadOnlyPoint(int x)
{
    public int X { get; } = x;
}

internal sealed class PrivateSetters
{
    public string? Name { get; private set; }

    public int Size { get; private set; }

    public static PrivateSetters Make(string name, int size) => new() { Name = name, Size = size };
}

internal sealed class GetOnlyList
{
    public List<string> Items { get; } = [];
}

internal class Animal
{
    public string? Name { get; set; }
}

internal sealed class Cat : Animal
{
    public int Lives { get; set; }
}

internal sealed record Zoo(List<Animal> Animals);

[JsonDerivedType(typeof(Circle), "circle")]
[JsonDerivedType(typeof(Square), 4)]
internal abstract record Figure(string Color);

internal sealed record Circle(string Color, double Radius) : Figure(Color);

internal sealed record Square(string Color, int Side) : Figure(Color);

internal sealed record Drawing(ImmutableArray<Figure> Figures);

internal sealed record Loose(JsonNode? Node, Half Half, Int128 Large)
{
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Rest { get; set; }
}

internal interface IAnything
{
    int Number { get; }
}

internal sealed record WithInterface(IAnything Thing);

internal sealed record WithDelegate(Action Callback);

internal sealed record WithBuilder(string Name, StringBuilder Text);

internal sealed record WithToken(string Name, CancellationToken Token);

internal sealed class WithoutConstructor
{
    private WithoutConstructor()
    {
    }

    public int Number { get; set; }

    public static WithoutConstructor Make() => new();
}

internal sealed class HiddenList
{
    private readonly List<string> _lines = [];

    public int Id { get; set; }

    public IReadOnlyList<string> Lines => _lines;

    public void Add(string line) => _lines.Add(line);
}

internal sealed record HiddenListOfRecord<T>(int Id)
{
    private readonly List<T> _lines = [];

    public IReadOnlyList<T> Lines
    {
        get { return _lines.AsReadOnly(); }
    }

    public void Add(T line) => _lines.Add(line);
}

/// <summary>Getters without setters that lose nothing.</summary>
internal sealed class Computed(string name)
{
    private readonly string[] _parts = name.Split(' ');
    private readonly List<string> _log = [];
    private string _text = "";
    private string[] _words = [];
    private string? _key;

    public string Name { get; } = name;

    public IReadOnlyList<string> Parts => _parts;

    public string Text
    {
        get => _text;
        set => (_text, _words) = (value, value.Split(' '));
    }

    public string SameText => _text;

    public IReadOnlyList<string> Words => _words;

    public string Key => _key ??= Name.ToUpperInvariant();

    public int Length => _text.Length;

    [JsonIgnore]
    public IReadOnlyList<string> Log => _log;

    public void Write(string line) => _log.Add(line);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(Job))]
[JsonSerializable(typeof(OwnedJob))]
[JsonSerializable(typeof(Facts))]
[JsonSerializable(typeof(Server))]
[JsonSerializable(typeof(PublicFields))]
[JsonSerializable(typeof(ReadOnlyFields))]
[JsonSerializable(typeof((string Name, int Size)))]
[JsonSerializable(typeof(WithTuple))]
[JsonSerializable(typeof(Vector3))]
[JsonSerializable(typeof(Place))]
[JsonSerializable(typeof(SetByConstructor))]
[JsonSerializable(typeof(SetByOneOfTwoConstructors))]
[JsonSerializable(typeof(ReadOnlyPoint))]
[JsonSerializable(typeof(PrivateSetters))]
[JsonSerializable(typeof(GetOnlyList))]
[JsonSerializable(typeof(Animal))]
[JsonSerializable(typeof(Zoo))]
[JsonSerializable(typeof(Figure))]
[JsonSerializable(typeof(Drawing))]
[JsonSerializable(typeof(Loose))]
[JsonSerializable(typeof(HiddenList))]
[JsonSerializable(typeof(HiddenListOfRecord<string>))]
[JsonSerializable(typeof(Computed))]
internal sealed partial class ShapeJson : JsonSerializerContext;
