using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Gossip.Analyzers;

/// <summary>
/// Warns when a native AOT program registers a message type that uses attributes of the MessagePack library. MessagePack generates code for such
/// types at run time, which native AOT does not support, so the registration would fail.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class NativeMessageTypeAnalyzer : DiagnosticAnalyzer
{
    private const string AotAnalyzerProperty = "build_property.EnableAotAnalyzer"; // PublishAot sets this property to true

    private static readonly DiagnosticDescriptor Rule = new(
        "GOSSIP001",
        "Message type needs code that is generated at run time",
        "MessagePack generates code at run time for the attributes of {0}, which native AOT does not support. Register {1} with a codec: "
        + "JsonCodec.Default, or a MessagePackCodec with a converter for {0}.",
        "Gossip",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(Rule);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(static start =>
        {
            if (start.Options.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue(AotAnalyzerProperty, out var aotSetting)
                && aotSetting.Equals("true", StringComparison.OrdinalIgnoreCase)
                && start.Compilation.GetTypeByMetadataName("Gossip.MessageTypeRegistry") is { } registry)
            {
                start.RegisterOperationAction(operation => Check(operation, registry), OperationKind.Invocation);
            }
        });
    }

    private static void Check(OperationAnalysisContext context, INamedTypeSymbol registry)
    {
        var call = (IInvocationOperation)context.Operation;
        if (call.TargetMethod is { Name: "Register", TypeArguments.Length: 1 } method
            && SymbolEqualityComparer.Default.Equals(method.ContainingType, registry)
            && call.Arguments.Any(static argument => argument is { Parameter.Name: "codec", ArgumentKind: ArgumentKind.DefaultValue })
            && FindAnnotated(method.TypeArguments[0], new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default)) is { } annotated)
        {
            context.ReportDiagnostic(Diagnostic.Create(Rule, call.Syntax.GetLocation(), annotated.Name, method.TypeArguments[0].Name));
        }
    }

    /// <summary>Finds a type that has a MessagePack attribute: either the given type, or one that it contains at any depth.</summary>
    private static ITypeSymbol? FindAnnotated(ITypeSymbol type, HashSet<ITypeSymbol> seen)
    {
        if (!seen.Add(type))
        {
            return null;
        }

        if (type.GetAttributes().Any(static attribute => attribute.AttributeClass is
            { ContainingNamespace.Name: "MessagePack", Name: "MessagePackObjectAttribute" or "UnionAttribute" or "MessagePackFormatterAttribute" }))
        {
            return type;
        }

        return GetReferencedTypes(type).Select(referenced => FindAnnotated(referenced, seen)).FirstOrDefault(static found => found is not null);
    }

    /// <summary>Gets the types that a type refers to: its member types, element type, type arguments, base type and declared derived types.</summary>
    private static IEnumerable<ITypeSymbol> GetReferencedTypes(ITypeSymbol type)
    {
        if (type is IArrayTypeSymbol array)
        {
            return [array.ElementType];
        }

        if (type is not INamedTypeSymbol named)
        {
            return [];
        }

        if ($"{named.ContainingNamespace?.ToDisplayString()}.".StartsWith("System.", StringComparison.Ordinal))
        {
            return named.TypeArguments;
        }

        // The members come from the generic definition. Otherwise the search would never end for a Node<T> with a member of type Node<List<T>>.
        return named.TypeArguments
            .Concat(named.BaseType is { } baseType ? [baseType] : [])
            .Concat(DerivedTypes(named))
            .Concat(named.OriginalDefinition.GetMembers().Where(static member => !member.IsStatic && !IsIgnored(member)).Select(TypeOf).OfType<ITypeSymbol>());
    }

    private static IEnumerable<ITypeSymbol> DerivedTypes(INamedTypeSymbol type) => type.GetAttributes()
        .Where(static attribute => attribute.AttributeClass?.Name == "JsonDerivedTypeAttribute")
        .Select(static attribute => attribute.ConstructorArguments.FirstOrDefault().Value)
        .OfType<ITypeSymbol>();

    private static ITypeSymbol? TypeOf(ISymbol member) => member switch
    {
        IPropertySymbol property => property.Type,
        IFieldSymbol { DeclaredAccessibility: Accessibility.Public } field => field.Type,
        _ => null,
    };

    private static bool IsIgnored(ISymbol member) =>
        member.GetAttributes().Any(static attribute => attribute.AttributeClass?.Name == "JsonIgnoreAttribute" && attribute.NamedArguments.IsEmpty);
}
