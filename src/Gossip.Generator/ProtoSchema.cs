using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>Describes declared messages in the language of Protocol Buffers. A test compares the result with the end of gossip.proto.</summary>
internal static class ProtoSchema
{
    private const int CommentColumn = 48;

    public static string Describe(IEnumerable<INamedTypeSymbol> types)
    {
        var text = new StringBuilder();
        var undescribed = types.Where(static type => type.Attribute("WireMessage") is { } attribute && attribute.Option("IsDescribed") is not true);
        foreach (var message in undescribed.Select(static type => new Message(type, depth: 0)))
        {
            var rule = message switch
            {
                { KeepsUnknown: true } => "Unknown fields are kept.",
                { RefusesUnknown: true } => "Unknown fields are refused.",
                _ => null,
            };
            if (message.Kind is not { } kind)
            {
                Add(text, message.Type, rule, message.Cases[0].Fields.Select(static field => Line(field)));
                continue;
            }

            var kinds = string.Join(", ", message.Cases.Select(static item => $"{item.Kind} {item.Layout.Type.Name}"));
            Add(text, message.Type, rule, [Line(kind, $"the message that has the other fields: {kinds}")]);
            foreach (var item in message.Cases)
            {
                Add(text, item.Layout.Type, null, item.Fields.Select(field => Line(field, field == kind ? $"{item.Kind}, of {message.Type.Name}" : null)));
            }
        }

        return text.ToString();
    }

    private static void Add(StringBuilder text, INamedTypeSymbol type, string? rule, IEnumerable<string> lines) =>
        text.Append($"\n// {FirstSentence(type)} {rule}".TrimEnd()).Append($"\nmessage {type.Name} {{\n{string.Concat(lines)}}}\n");

    private static string FirstSentence(INamedTypeSymbol type)
    {
        var summary = XElement.Parse(type.GetDocumentationCommentXml() is { Length: > 0 } xml ? xml : "<none/>").Element("summary");
        var words = summary?.Nodes().Select(static node => node is XElement element
            ? element.Attribute("cref")?.Value.Split('(')[0].Split('.').Last() ?? element.Value
            : ((XText)node).Value);
        var sentences = Replace(string.Concat(words ?? []).Trim(), @"\s+", " ");
        return Replace(sentences, @"\. .*", ".");
    }

    private static string Line(Field field, string? note = null)
    {
        // The name of an inlined field is its path, without the writer's variable.
        var path = field.Source.Contains('.') ? string.Concat(field.Source.Split('.').Skip(1)) : field.Name;
        var name = SnakeCase(path);
        var packing = field is { Shape: Shape.Number, Repetition: not Repetition.None } ? " [packed = false]" : "";
        var line = $"  {(field.Repetition == Repetition.None ? "" : "repeated ")}{TypeOf(field)} {name} = {field.Number}{packing};";
        var notes = string.Join("; ", Notes(field).Prepend(note).OfType<string>());
        return notes.Length == 0 ? $"{line}\n" : $"{(line + " ").PadRight(CommentColumn)}// {notes}\n";
    }

    private static string TypeOf(Field field) => field.Shape switch
    {
        Shape.Number when field.Is("IsFixed") => "fixed64",
        Shape.Number when field.Is("IsSigned") => "int64",
        Shape.Number => field.Item.Name == nameof(Int32) || field.Item.TypeKind == TypeKind.Enum ? "uint32" : "uint64",
        Shape.Flag => "bool",
        Shape.Text => "string",
        Shape.Instance when field.Generation is not null => throw new NotSupportedException($"{field.Name} has two fields. Its message needs IsDescribed."),
        Shape.Instance => "NodeInstance",
        Shape.Message or Shape.Custom => field.Schema ?? field.Item.Name,
        _ => "bytes",
    };

    private static string? UnitNote(Field field) => field switch
    {
        { Shape: Shape.Id } => "node id",
        { Shape: Shape.Guid } => "GUID",
        { Item.Name: nameof(TimeSpan) } => "ticks",
        _ => null,
    };

    private static string RequiredNote(Field field) => field.Guard is null ? "required" : "without it, the other fields with its prefix are ignored";

    private static IEnumerable<string?> Notes(Field field) =>
    [
        UnitNote(field),
        field.Item.TypeKind == TypeKind.Enum
            ? string.Join(", ", field.Item.GetMembers().OfType<IFieldSymbol>().Select(static value => $"{value.ConstantValue} {value.Name}"))
            : null,
        field.IsRequired ? RequiredNote(field) : null,
        field.IsNullable || field.Is("IsOptional") ? "optional" : null,
        field.When is { } other ? $"only with {SnakeCase(other)}" : null,
        field.Default is { } value ? $"{value} if absent" : null,
        field.Shape is Shape.Text or Shape.Bytes && (field.MaxBytes ?? field.Max) is { } bytes ? $"up to {bytes} bytes" : null,
        field is { Shape: Shape.Number, Max: < long.MaxValue and var max } && field.Item.TypeKind != TypeKind.Enum ? $"up to 0x{max:x}" : null,
        field.MaxCount is { } count ? $"up to {count} items" : null,
    ];

    private static string SnakeCase(string name) => Replace(name, "(?<=[a-z])(?=[A-Z])", "_").ToLowerInvariant();

    private static string Replace(string text, string pattern, string replacement) =>
        Regex.Replace(text, pattern, replacement, RegexOptions.ExplicitCapture, Timeout.InfiniteTimeSpan);
}
