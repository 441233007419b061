using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Gossip.Tests.Architecture;

/// <summary>
/// A module is a folder in a layer of <c>src/Gossip</c>. The table in <c>ARCHITECTURE.md</c> lists the modules that each module may use, and these tests
/// compare it with the source. A type belongs to the module of its file.
/// </summary>
[Slow]
public sealed partial class ModuleDependencyTests
{
    private const string ImplicitUsings = "global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq; "
        + "global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;";

    private static readonly string Source = Path.Combine(RepositoryFile.Folder, "src", "Gossip");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The library as the compiler sees it. Parsing it takes seconds, so the tests share it.</summary>
    internal static Lazy<CSharpCompilation> Library { get; } = new(Compile);

    [Fact]
    public void Module_uses_only_the_modules_that_the_table_allows()
    {
        var allowed = ReadTable();
        var compilation = Library.Value;
        var modules = ModulesByName(compilation);

        var violations = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var tree in compilation.SyntaxTrees.Where(tree => tree.FilePath.Length > 0))
        {
            var module = ModuleOf(tree);
            Assert.True(allowed.TryGetValue(module, out var mayUse), $"ARCHITECTURE.md has no row for the module '{module}' of {FileOf(tree)}.");
            SemanticModel? model = null;
            foreach (var name in tree.GetRoot(Token).DescendantNodes().OfType<SimpleNameSyntax>())
            {
                // To resolve a name is slow. So only names that also exist in a forbidden module are resolved.
                if (modules[name.Identifier.Text].Any(IsForbidden)
                    && Outermost(Find(model ??= compilation.GetSemanticModel(tree), name)) is { } type
                    && type.DeclaringSyntaxReferences is [var declaration, ..]
                    && ModuleOf(declaration.SyntaxTree) is var used && IsForbidden(used)
                    && !IsNameOfPublicType(name, type)
                    && !IsStreamInResultOfMiddleware(name, type))
                {
                    violations.Add($"{FileOf(tree)} uses {type.Name} of {used}. {module} may use: {string.Join(", ", mayUse)}.");
                }
            }

            bool IsForbidden(string other) => other != module && !mayUse.Contains(other);
        }

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    /// <summary>A module uses only those above it in the table. So it uses no later layer, if the table has the layers of the folders in their order.</summary>
    [Fact]
    public void Table_has_each_module_in_its_layer_and_the_layers_in_their_order()
    {
        string[] layers = ["Common", "Network", "Membership", "Communication", "Consensus", "Node", "Hosting"];
        var listed = ReadRows().ConvertAll(static cells => new CoreFolder(cells[1].Trim('`'), cells[2].Trim('`')));
        var folders = Library.Value.SyntaxTrees.Where(static tree => tree.FilePath.Length > 0).Select(static tree => CoreFolder.Of(FileOf(tree)));

        Assert.Equal(listed.ToHashSet(), folders.ToHashSet());
        Assert.Equal(layers.SelectMany(layer => listed.Where(row => row.Layer == layer)), listed);
    }

    private static List<string[]> ReadRows()
    {
        var table = RepositoryFile.Read("ARCHITECTURE.md").Split("| Layer | Module | Holds | May use |\n")[1].Split("\n\n")[0];
        return [.. table.Split('\n').Skip(1).Select(static row => row.Split('|', StringSplitOptions.TrimEntries))];
    }

    /// <summary>Reads the modules that each module may use. They are above it in the table, so there is no cycle.</summary>
    private static Dictionary<string, string[]> ReadTable()
    {
        var allowed = new Dictionary<string, string[]>();
        foreach (var cells in ReadRows())
        {
            string[] mayUse = cells[4] == "all above" ? [.. allowed.Keys] : [.. Quoted().Matches(cells[4]).Select(static name => name.Value)];
            Assert.All(
                mayUse,
                used => Assert.True(allowed.ContainsKey(used), $"ARCHITECTURE.md: {cells[2]} may use '{used}', which is not above it."));
            allowed.Add(cells[2].Trim('`'), mayUse);
        }

        return allowed;
    }

    /// <summary>Compiles the source without the source generators. Their code adds no dependency between modules.</summary>
    private static CSharpCompilation Compile()
    {
        var trees = Directory.EnumerateFiles(Source, "*.cs", SearchOption.AllDirectories)
            .Where(static path =>
                !Path.GetRelativePath(Source, path).StartsWith("obj", StringComparison.Ordinal)
                && !Path.GetRelativePath(Source, path).StartsWith("bin", StringComparison.Ordinal))
            .AsParallel()
            .Select(static path => CSharpSyntaxTree.ParseText(File.ReadAllText(path), path: path, cancellationToken: CancellationToken.None));
        var assemblies = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(static path => Path.GetFileName(path) != "Gossip.dll")
            .Select(static path => MetadataReference.CreateFromFile(path));
        return CSharpCompilation.Create(
            "Gossip",
            [CSharpSyntaxTree.ParseText(ImplicitUsings, cancellationToken: Token), .. trees],
            assemblies,
            new(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true));
    }

    /// <summary>Maps the names of types and extension methods to the modules that declare them.</summary>
    private static ILookup<string, string> ModulesByName(CSharpCompilation compilation) => compilation.SyntaxTrees
        .Where(static tree => tree.FilePath.Length > 0)
        .SelectMany(static tree => tree.GetRoot(Token).DescendantNodes().Select(static node => node switch
        {
            BaseTypeDeclarationSyntax type => type.Identifier.Text,
            DelegateDeclarationSyntax type => type.Identifier.Text,
            MethodDeclarationSyntax { ParameterList.Parameters: [var first, ..] } method when first.Modifiers.Any(SyntaxKind.ThisKeyword) =>
                method.Identifier.Text,
            _ => null,
        }).OfType<string>().Select(name => (Name: name, Module: ModuleOf(tree))))
        .Distinct()
        .ToLookup(static entry => entry.Name, static entry => entry.Module);

    /// <summary>A call that the compiler cannot resolve, because the source generators are missing, still has candidates.</summary>
    private static ISymbol? Find(SemanticModel model, SimpleNameSyntax name) =>
        model.GetSymbolInfo(name, Token) is var info && info.Symbol is { } symbol ? symbol : info.CandidateSymbols.FirstOrDefault();

    /// <summary>An error message may name what a user can set or call in any module.</summary>
    private static bool IsNameOfPublicType(SimpleNameSyntax name, INamedTypeSymbol type) => type.DeclaredAccessibility == Accessibility.Public
        && name.Ancestors().Any(static node => node is InvocationExpressionSyntax { Expression: IdentifierNameSyntax { Identifier.Text: "nameof" } });

    /// <summary>One chain of middleware serves messages and streams, so its released result type names both.</summary>
    private static bool IsStreamInResultOfMiddleware(SimpleNameSyntax name, INamedTypeSymbol type) =>
        type.Name == nameof(GossipStream) && name.FirstAncestorOrSelf<TypeDeclarationSyntax>()?.Identifier.Text == nameof(OutboundResult);

    private static INamedTypeSymbol? Outermost(ISymbol? symbol)
    {
        var type = symbol as INamedTypeSymbol ?? symbol?.ContainingType;
        while (type?.ContainingType is { } outer)
        {
            type = outer;
        }

        return type;
    }

    private static string FileOf(SyntaxTree tree) => Path.GetRelativePath(Source, tree.FilePath).Replace('\\', '/');

    private static string ModuleOf(SyntaxTree tree) => CoreFolder.Of(FileOf(tree)).Module;

    [GeneratedRegex("(?<=`)\\w+(?=`)")]
    private static partial Regex Quoted();
}
