using System.Reflection;
using Gossip.Tests.Wire;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>An example of a page as a program with Orleans. It does the work of <c>dotnet build</c> in a fraction of its time.</summary>
internal sealed class ExampleProgram : IDisposable
{
    private static readonly string Tests = typeof(ExampleProgram).Assembly.Location;

    public ExampleProgram(string page)
        : this([RepositoryFile.Read(page).Split("```csharp")[1].Split("```")[0]])
    {
    }

    public ExampleProgram(IEnumerable<string> sources)
    {
        var token = TestContext.Current.CancellationToken;
        var source = Compiler.Compile(Compiler.Usings("worker", hasOrleans: true), [.. sources.Select(Compiler.Parse)]);
        source = source.RemoveReferences(source.References.Where(static reference => reference.Display == Tests)); // or the silo would host the tests' grains
        CSharpGeneratorDriver.Create(LoadGenerators(), parseOptions: (CSharpParseOptions)source.SyntaxTrees[0].Options)
            .RunGeneratorsAndUpdateCompilation(source, out var program, out _, token);
        var result = program.Emit(Dll, cancellationToken: token);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));

        File.Copy(Path.ChangeExtension(Tests, ".runtimeconfig.json"), Path.ChangeExtension(Dll, ".runtimeconfig.json"));
        var dependencies = File.ReadAllText(Path.ChangeExtension(Tests, ".deps.json"));
        File.WriteAllText(
            Path.ChangeExtension(Dll, ".deps.json"),
            dependencies.Replace(Path.GetFileNameWithoutExtension(Tests), "example", StringComparison.Ordinal));
        foreach (var library in Directory.GetFiles(AppContext.BaseDirectory, "*.dll").Except([Tests]))
        {
            File.Copy(library, Path.Combine(Folder, Path.GetFileName(library)));
        }
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("gossip-example-").FullName;

    public string Dll => Path.Combine(Folder, "example.dll");

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private static IEnumerable<ISourceGenerator> LoadGenerators() =>
        from type in Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, "generator", "Orleans.CodeGenerator.dll")).GetExportedTypes()
        where type.IsDefined(typeof(GeneratorAttribute))
        select ((IIncrementalGenerator)Activator.CreateInstance(type)!).AsSourceGenerator();
}
