using MessagePack;

namespace Gossip.Tests.Codecs;

// The library makes code for public types only.
public enum Tone
{
    Light,
    Dark,
}

public sealed record Plain(int Number, string Text);

[Union(0, typeof(Dot))]
public interface IShape
{
    int X { get; }
}

[MessagePackObject]
public sealed class Dot : IShape
{
    [Key(1)]
    public int X { get; set; }

    [Key(2)]
    public string? Name { get; set; }
}

[MessagePackObject]
public sealed class Parcel
{
    [Key(0)]
    public int Number { get; set; }

    [Key(1)]
    public Plain? Inner { get; set; }

    [Key(2)]
    public IShape? Shape { get; set; }

    [Key(3)]
    public Dictionary<NodeId, Tone>? Ids { get; init; }
}

[MessagePackObject]
public sealed class Chain
{
    [Key(0)]
    public Chain? Next { get; set; }
}

[MessagePackObject]
public sealed class TwiceTheSame
{
    [Key(0)]
    public int A { get; set; }

    [Key(0)]
    public int B { get; set; }
}

[MessagePackObject]
public class Vehicle
{
    [Key(0)]
    public int Wheels { get; set; }
}

[MessagePackObject]
public sealed class Truck : Vehicle
{
    [Key(1)]
    public int Load { get; set; }
}

/// <summary>No <see cref="UnionAttribute"/> names it.</summary>
[MessagePackObject]
public sealed class Dash : IShape
{
    [Key(0)]
    public int X { get; set; }
}

[MessagePackObject]
public sealed class AnnotatedPrivateSetter
{
    [Key(0)]
    public int Size { get; private set; }

    public static AnnotatedPrivateSetter Make(int size) => new() { Size = size };
}

[MessagePackObject(keyAsPropertyName: true)]
public sealed class NamedPrivateSetter
{
    public int Size { get; private set; }

    public static NamedPrivateSetter Make(int size) => new() { Size = size };
}

[MessagePackObject]
public sealed class AnnotatedPrivateField
{
    [Key(0)]
    private int _size;

    public int GetSize() => _size;

    public static AnnotatedPrivateField Make(int size) => new() { _size = size };
}

[MessagePackObject]
public sealed class AnnotatedByConstructor(int size)
{
    private readonly int _twice = 2 * size;

    [Key(0)]
    public int Size { get; } = size;

    public int GetTwice() => _twice;
}

[MessagePackObject]
public sealed class AnnotatedGetter
{
    [Key(0)]
    public List<string> Lines { get; } = [];
}
