using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>Generates the methods that write a message: its bare fields, and the message as a field of another.</summary>
internal static class WriterEmitter
{
    public static void Add(CodeBuilder code, Message message)
    {
        var key = message.Key is { } field ? $"{field.Type.FullName()} key, " : "";
        var keyArgument = message.Key is null ? "" : "key, ";
        var extras = message.Slots.SelectMany(Extras).DistinctByName().ToList();
        var type = $"{(message.Type.IsRefLikeType ? "scoped " : "")}{message.Type.FullName()}";
        var parameters = $"{key}{type} value{string.Concat(extras.Select(static item => $", {item.Type.FullName()} {item.Name}"))}";
        code.Open($"internal static void Write(ref WireWriter writer, {parameters})");
        if (message.Kind is null)
        {
            AddFields(code, message, message.Cases[0]);
        }
        else
        {
            code.Open("switch (value)");
            foreach (var item in message.Cases)
            {
                AddFields(code.Open($"case {item.Layout.Type.FullName()} item:"), message, item);
                code.Line("break;").Close();
            }

            code.Line("default: throw new global::System.ArgumentOutOfRangeException(nameof(value), value, \"The type has no wire format.\");").Close();
        }

        code.Close();
        if (message.Type.Has("Encoded"))
        {
            code.Line($"internal static void Write(ref WireWriter writer, int field, {message.Type.FullName()} value) =>")
                .Line("    writer.Bytes(field, value.Encoded.Span);");
        }
        else
        {
            code.Open($"internal static void Write(ref WireWriter writer, int field, {parameters})").Line("var mark = writer.Begin(field);")
                .Line($"Write(ref writer, {keyArgument}value{string.Concat(extras.Select(static item => $", {item.Name}"))});")
                .Line("writer.End(mark);").Close();
        }
    }

    /// <summary>The parameters of a hand-written writer after the writer, the field number and the value. The caller supplies them.</summary>
    private static IEnumerable<IParameterSymbol> Extras(Field field) => field.Writer?.Parameters.Skip(3) ?? [];

    private static void AddFields(CodeBuilder code, Message message, MessageCase item)
    {
        foreach (var field in item.Fields)
        {
            var conditions = string.Join(" && ", Conditions(field));
            var statement = field == message.Kind ? $"writer.Number({field.Number}, {item.Kind});" : Statement(field);
            code.Line(conditions.Length == 0 ? statement : $"if ({conditions}) {statement}");
        }

        if (message.KeepsUnknown)
        {
            code.Line($"writer.Raw({(message.Kind is null ? "value" : "item")}.Unknown.Span);");
        }
    }

    private static IEnumerable<string> Conditions(Field field)
    {
        if (field.Guard is not null)
        {
            yield return field.Guard;
        }

        if (field.IsNullable)
        {
            yield return $"{field.Source} is not null";
        }
        else if (field.Is("IsOptional"))
        {
            yield return field switch
            {
                { Shape: Shape.Bytes } => $"!{field.Source}.IsEmpty",
                { Shape: Shape.Text } => $"!string.IsNullOrEmpty({field.Source})",
                { Generation: not null } => $"!{field.Source}.Id.IsNone",
                _ when field.Type.Has("IsNone") => $"!{field.Source}.IsNone",
                _ => $"{field.Source} != default",
            };
        }
    }

    private static string Statement(Field field)
    {
        if (field.Writer is { } method)
        {
            var extras = string.Concat(Extras(field).Select(static item => $", {item.Name}"));
            return $"{method.ContainingType.FullName()}.{method.Name}(ref writer, {field.Number}, {field.Source}{extras});";
        }

        if (field.Repetition == Repetition.None)
        {
            return Write(field, field.Source);
        }

        return field.Key is null
            ? $"foreach (var each in {field.Source}) {Write(field, "each")}"
            : $"foreach (var (eachKey, each) in {field.Source}) {Write(field, "eachKey, each")}";
    }

    private static string Write(Field field, string value) => field.Shape switch
    {
        Shape.Number when field.Is("IsFixed") => $"writer.Fixed64({field.Number}, (ulong){value});",
        Shape.Number => $"writer.Number({field.Number}, (ulong){value}{(field.Item.Name == nameof(TimeSpan) ? ".Ticks" : "")});",
        Shape.Bytes => $"writer.Bytes({field.Number}, {value}{(field.Type.IsRefLikeType ? "" : ".Span")});",
        Shape.Headers => $"{field.Item.FullName()}.Write(ref writer, {field.Number}, {value}.Outgoing);",
        Shape.Instance when field.Generation is { } second => $"{{ writer.Id({field.Number}, {value}.Id); writer.Number({second}, {value}.Generation); }}",
        Shape.Message or Shape.Custom => $"{field.Item.FullName()}.Write(ref writer, {field.Number}, {value});",
        _ => $"writer.{field.Shape}({field.Number}, {value});",
    };
}
