using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>The members of one type that are encoded, those of its base types included.</summary>
internal sealed class MessageLayout
{
    /// <param name="type">The type.</param>
    /// <param name="source">The expression from which a writer takes the value.</param>
    /// <param name="guard">The condition on which the value is written, if any.</param>
    /// <param name="depth">The number of types that contain this one.</param>
    public MessageLayout(INamedTypeSymbol type, string source, string? guard, int depth)
    {
        Type = type;
        for (var owner = type; owner is { SpecialType: SpecialType.None }; owner = owner.BaseType)
        {
            if (owner.Has("IsWellFormed") && (source.Contains('.') || !SymbolEqualityComparer.Default.Equals(owner, type)))
            {
                throw new NotSupportedException($"{owner.Name}.IsWellFormed would not be called. Move it from the inlined or base type to the message.");
            }

            foreach (var property in owner.GetMembers().OfType<IPropertySymbol>())
            {
                // The attributes of a positional record are on the parameters of its constructor.
                var parameter = owner.InstanceConstructors.SelectMany(static method => method.Parameters).FirstOrDefault(item => item.Name == property.Name);
                var path = $"{source}.{property.Name}";
                if ((property.Attribute("Inline") ?? parameter?.Attribute("Inline")) is not null)
                {
                    var isNullable = property.NullableAnnotation == NullableAnnotation.Annotated;
                    var inner = new MessageLayout((INamedTypeSymbol)property.Type, path, isNullable ? $"{path} is not null" : guard, depth + 1);
                    Inlined.Add((property.Name, inner, isNullable));
                }
                else if ((property.Attribute("Field") ?? parameter?.Attribute("Field")) is { } attribute)
                {
                    var field = new Field(attribute, property.Name, property.Type, owner, depth)
                    {
                        Source = path,
                        Default = parameter is { HasExplicitDefaultValue: true, ExplicitDefaultValue: int and not 0 and var value }
                            ? value
                            : attribute.Option("Default"),
                        IsWriteOnly = property.IsReadOnly && !type.InstanceConstructors.Any(method => Takes(method, property.Name)),
                    };
                    field.Guard = field.When is { } other ? $"{source}.{other}{(IsFlag(owner, other) ? "" : " is not null")}" : guard;
                    Own.Add(field);
                }
            }
        }
    }

    public INamedTypeSymbol Type { get; }

    public List<Field> Own { get; } = [];

    /// <summary>The members whose fields are encoded as fields of this type.</summary>
    public List<(string Name, MessageLayout Layout, bool IsNullable)> Inlined { get; } = [];

    public IEnumerable<Field> Fields => Own.Concat(Inlined.SelectMany(static member => member.Layout.Fields));

    public static bool Takes(IMethodSymbol constructor, string member) =>
        constructor.Parameters.Any(parameter => parameter.Name.Equals(member, StringComparison.OrdinalIgnoreCase));

    private static bool IsFlag(INamedTypeSymbol owner, string member) =>
        owner.GetMembers(member).FirstOrDefault() is IPropertySymbol { Type.SpecialType: SpecialType.System_Boolean };
}
