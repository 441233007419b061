using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>Short forms of the questions that the generator asks the compiler.</summary>
internal static class Symbols
{
    public static string FullName(this ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public static bool Has(this ITypeSymbol type, string member) => !type.GetMembers(member).IsEmpty;

    public static IEnumerable<IParameterSymbol> DistinctByName(this IEnumerable<IParameterSymbol> parameters) =>
        parameters.GroupBy(static parameter => parameter.Name, StringComparer.Ordinal).Select(static same => same.First());

    public static IEnumerable<AttributeData> Attributes(this ISymbol symbol, string name) => symbol.GetAttributes().Where(attribute =>
        attribute.AttributeClass is { ContainingNamespace.Name: "Wire" } type && type.Name == name + nameof(Attribute));

    public static AttributeData? Attribute(this ISymbol symbol, string name) => symbol.Attributes(name).FirstOrDefault();

    /// <summary>Gets a named argument, or null if it is not given.</summary>
    public static object? Option(this AttributeData attribute, string name) => attribute.NamedArguments.FirstOrDefault(pair => pair.Key == name).Value.Value;

    public static IEnumerable<int> Order(this AttributeData attribute) =>
        attribute.NamedArguments.Where(static pair => pair.Key == "Order").SelectMany(static pair => pair.Value.Values).Select(static item => (int)item.Value!);
}
