using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>A type with <c>[WireMessage]</c>. An abstract type has one case for each derived type, and any other type is its own only case.</summary>
internal sealed class Message
{
    /// <summary>Ends the search in a message that contains itself. Its reader could be made to overflow the stack.</summary>
    private const int MaxDepth = 16;

    public Message(INamedTypeSymbol type, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new NotSupportedException($"{type.Name} contains itself.");
        }

        var attribute = type.Attribute("WireMessage")!;
        Type = type;
        KeepsUnknown = attribute.Option("KeepsUnknown") is true;
        RefusesUnknown = attribute.Option("RefusesUnknown") is true;
        Kind = Declared("KindField", "MessageKind").FirstOrDefault();
        Key = Declared("KeyField", "key").FirstOrDefault();
        Ignored = [.. Declared("IgnoredField", "ignored")];
        Cases = Kind is null ? [CaseOf(type, 0, [])] :
        [
            .. from derived in type.ContainingNamespace.GetTypeMembers()
               where SymbolEqualityComparer.Default.Equals(derived.BaseType, type)
               let mark = derived.Attribute("WireKind") ?? throw new NotSupportedException($"{derived.Name} needs [WireKind].")
               let kind = (int)mark.ConstructorArguments[0].Value!
               orderby kind
               select CaseOf(derived, kind, mark.Order()),
        ];
        Slots = [.. Cases.SelectMany(static item => item.Fields).Concat(Ignored).GroupBy(static field => field.Number).Select(Merge)];
        RequireDistinct(Cases.Select(static item => item.Kind), $"two derived types of {type.Name} have the kind");

        IEnumerable<Field> Declared(string name, string source) => type.Attributes(name).Select(item =>
            new Field(item, item.Option("Name") as string ?? source, (ITypeSymbol)item.ConstructorArguments[1].Value!, type, depth) { Source = source });

        MessageCase CaseOf(INamedTypeSymbol caseType, int kind, IEnumerable<int> order)
        {
            var layout = new MessageLayout(caseType, Kind is null ? "value" : "item", guard: null, depth);
            List<int> first = [.. attribute.Order(), .. order];
            List<Field> fields = [.. layout.Fields.Concat(new[] { Kind, Key }.OfType<Field>())
                .OrderBy(field => first.Contains(field.Number) ? first.IndexOf(field.Number) : first.Count).ThenBy(static field => field.Number)];
            RequireDistinct(fields.Select(static field => field.Number), $"two fields of {caseType.Name} have the number");
            return new MessageCase(kind, layout, fields);
        }
    }

    public INamedTypeSymbol Type { get; }

    public bool KeepsUnknown { get; }

    public bool RefusesUnknown { get; }

    public Field? Kind { get; }

    public Field? Key { get; }

    public List<Field> Ignored { get; }

    public List<MessageCase> Cases { get; }

    /// <summary>One field for each number that a reader knows.</summary>
    public List<Field> Slots { get; }

    /// <summary>The parameters that the caller supplies for hand-written readers.</summary>
    public IEnumerable<IParameterSymbol> Context => Slots.SelectMany(static slot => slot.Context).DistinctByName();

    private static Field Merge(IGrouping<int, Field> same) => same.FirstOrDefault(field => field.Signature != same.First().Signature) is { } other
        ? throw new NotSupportedException($"{same.First().Name} and {other.Name} share the number {same.Key}, but differ in their type or limits.")
        : same.First();

    private static void RequireDistinct(IEnumerable<int> numbers, string problem)
    {
        if (numbers.GroupBy(static number => number).FirstOrDefault(static same => same.Skip(1).Any()) is { } repeated)
        {
            throw new NotSupportedException($"{problem} {repeated.Key}.");
        }
    }
}

/// <summary>One kind of a message.</summary>
internal sealed class MessageCase(int kind, MessageLayout layout, List<Field> fields)
{
    public int Kind => kind;

    public MessageLayout Layout => layout;

    /// <summary>The fields in the order in which they are written.</summary>
    public List<Field> Fields => fields;
}
