using System.Runtime.Loader;
using Gossip.Tests;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Serialization.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Compiles two versions of an application, and asks whether the second one has all shapes that a <c>State</c> of the first one needs.</summary>
[Slow]
public sealed class TypeShapesTests
{
    private const string Plain = "class State { [Id(0)] public long A { get; set; } [Id(1)] public long B { get; set; } }";
    private const string Upgrading = "class State { [System.Runtime.Serialization.OnDeserialized] void Upgrade() ";

    [Theory]
    [InlineData(Plain, "class State { [Id(1)] public long A { get; set; } [Id(0)] public long B { get; set; } }")]
    [InlineData(Plain, "class State { [Id(0)] public long A { get; set; } [Id(1)] public int B { get; set; } }")]
    [InlineData(Plain, "class State { [Id(0)] public long A { get; set; } [Id(1)] public long C { get; set; } }")]
    [InlineData(Plain, "class State { [Id(0)] public long A { get; set; } }")]
    [InlineData(Plain, "[Alias(\"state\")] " + Plain)]
    [InlineData("class State { [Id(0)] long a; }", "class State { [Id(1)] long a; }")]
    [InlineData("record State(long A, long B);", "record State(long B, long A);")]
    [InlineData("class Base { [Id(0)] long a; } class State : Base;", "class Base { [Id(1)] long a; } class State : Base;")]
    [InlineData("enum State { Open, Paid }", "enum State { New, Open, Paid }")]
    [InlineData(
        "class Item { [Id(0)] long a; } class Box<T>; class State : Box<Item[]>;", "class Item { [Id(1)] long a; } class Box<T>; class State : Box<Item[]>;")]
    [InlineData("class State;", "class State { [System.Runtime.Serialization.OnDeserialized] void Upgrade() { } }")]
    [InlineData(Upgrading + "{ } }", Upgrading + "{ GetHashCode(); } }")]
    public void Change_that_could_move_a_value_changes_a_shape(string first, string second) => Assert.False(Fits(first, second));

    [Theory]
    [InlineData(Plain, Plain)]
    [InlineData(Plain, "class Other; class State { [Id(0)] public long A { get; set; } [Id(1)] public long B { get; set; } public long Sum => A + B; }")]
    [InlineData("class Box<T> where T : Box<T>; class State : Box<State>;", "class Box<T> where T : Box<T>; class State : Box<State>;")]
    public void Other_changes_keep_the_shapes(string first, string second) => Assert.True(Fits(first, second));

    [Fact]
    public void List_has_subclasses_and_the_types_of_fields()
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var shapes = new TypeShapes(services.GetRequiredService<IOptions<TypeManifestOptions>>().Value);

        var all = shapes.ListAll([typeof(JsonOnly)]);

        Assert.Equal(2, shapes.NeededFor(typeof(List<SecretNote>)).Count(all.Contains));
        Assert.Subset(all.ToHashSet(), shapes.NeededFor(typeof(JsonOnly)).ToHashSet());
    }

    /// <summary>Silos of different releases compare their shapes. Another hash would make each rollout deactivate all grains.</summary>
    [Fact]
    public void Shape_stays_the_same_across_releases() => Assert.Equal(["XGODeWZh"], new TypeShapes(new()).NeededFor(Compile(Plain)));

    private static bool Fits(string first, string second) =>
        new TypeShapes(new()).ListAll([Compile(second)]).IsSupersetOf(new TypeShapes(new()).NeededFor(Compile(first)));

    private static Type Compile(string source)
    {
        string[] files = [typeof(object).Assembly.Location, typeof(IdAttribute).Assembly.Location, System.Reflection.Assembly.Load("System.Runtime").Location];
        var compilation = CSharpCompilation.Create(
            "App",
            [CSharpSyntaxTree.ParseText($"using Orleans; {source}")],
            files.Select(static file => MetadataReference.CreateFromFile(file)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        image.Position = 0;
        return new AssemblyLoadContext(name: null).LoadFromStream(image).GetType("State", throwOnError: true)!;
    }
}
