using System.ComponentModel;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Orleans.Clustering.Gossip.Tests.Api;

/// <summary>Finds the members of our two packages that the compiler knows after a dot, in the program of a silo.</summary>
internal static class IntelliSense
{
    private const string Source = "using Gossip; return;";

    private static readonly string[] Assemblies = ["Gossip", "Orleans.Clustering.Gossip"];

    private static readonly CSharpCompilation Program = Compiler.Compile(Compiler.Usings("worker", hasOrleans: true), Compiler.Parse(Source));

    private static readonly ILookup<string, XElement> Comments = Assemblies
        .SelectMany(static name => XDocument.Load(Path.Combine(AppContext.BaseDirectory, $"{name}.xml")).Descendants("member"))
        .ToLookup(static member => member.Attribute("name")!.Value, StringComparer.Ordinal);

    private static readonly SymbolDisplayFormat Short = new(
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters,
        memberOptions: SymbolDisplayMemberOptions.IncludeParameters,
        parameterOptions: SymbolDisplayParameterOptions.IncludeType,
        miscellaneousOptions: SymbolDisplayMiscellaneousOptions.UseSpecialTypes);

    public static IEnumerable<ISymbol> Shown(Type type) => Members(type).Where(static member => !IsHidden(member));

    public static IEnumerable<ISymbol> Hidden(Type type) => Members(type).Where(IsHidden);

    public static string Signature(ISymbol member) => member.ToDisplayString(Short);

    /// <summary>Gets the name by which doc comments refer to a member.</summary>
    public static string Id(ISymbol member) => ((member as IMethodSymbol)?.ReducedFrom ?? member).GetDocumentationCommentId()!;

    public static XElement Summary(ISymbol member) => Summary(Id(member));

    /// <summary>Gets the ids of the members that a member's summary refers to.</summary>
    public static IEnumerable<string> Links(ISymbol member) => Summary(member).Elements("see").Attributes("cref").Select(static link => link.Value);

    private static XElement Summary(string id)
    {
        var comment = Comments[id].Single();
        return comment.Element("summary") ?? Summary(comment.Element("inheritdoc")!.Attribute("cref")!.Value);
    }

    private static IEnumerable<ISymbol> Members(Type type) => Program.GetSemanticModel(Program.SyntaxTrees[0])
        .LookupSymbols(Source.Length - 1, Program.GetTypeByMetadataName(type.FullName!), includeReducedExtensionMethods: true)
        .Where(static member => Assemblies.Contains(member.ContainingAssembly.Name));

    private static bool IsHidden(ISymbol member) => member.GetAttributes()
        .Where(static attribute => attribute.AttributeClass?.Name == nameof(EditorBrowsableAttribute))
        .Any(static attribute => attribute.ConstructorArguments is [{ Value: (int)EditorBrowsableState.Never }]);
}
