using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>Generates the method that reads a message. It reads each field into a variable, checks the limits, and then creates the value.</summary>
internal static class ReaderEmitter
{
    private const string Immutable = "global::System.Collections.Immutable";

    public static void Add(CodeBuilder code, Message message)
    {
        var context = string.Concat(message.Context.Select(static item => $"{item.Type.FullName()} {item.Name}, "));
        var key = message.Key is null ? "" : $"out {message.Key.Type.FullName()} key, ";
        code.Open($"internal static bool TryRead(global::System.ReadOnlySpan<byte> bytes, {context}{key}out {message.Type.FullName()} value)")
            .Line(message.Key is null ? "value = default;" : "(key, value) = (default, default);");
        var slots = message.Slots.Where(static field => !field.IsWriteOnly).ToList();
        slots.ForEach(field => code.Line($"{Declaration(field)};"));
        if (message.KeepsUnknown)
        {
            code.Line("UnknownFields unknown = default;");
        }

        code.Line("var reader = new WireReader(bytes);").Open("while (reader.Next())").Open("switch (reader.Field)");
        message.Slots.ForEach(field => code.Line($"case {field.Number}: {Read(field)} break;"));
        foreach (var field in slots.Where(static field => field.Generation is not null))
        {
            code.Line($"case {field.Generation}: reader.Read(ref field{field.Generation}); break;");
        }

        code.Line($"default: {(message.RefusesUnknown ? "return false;" : message.KeepsUnknown ? "unknown.Add(reader); break;" : "break;")}").Close().Close();

        var limits = slots.Where(static field => field.Max is not null)
            .Select(static field => $" || {field.Slot}{(field.Shape == Shape.Bytes ? ".Length" : "")} > {field.Max}");
        code.Line($"if (reader.Malformed{string.Concat(limits)}) return false;");
        if (message.Key is not null)
        {
            code.Line($"key = {Value(message.Key)};");
        }

        foreach (var item in message.Cases)
        {
            var isWellFormed = item.Layout.Type.GetMembers("IsWellFormed").OfType<IMethodSymbol>().FirstOrDefault();
            code.Open($"if ({(message.Kind is null ? "" : $"{message.Kind.Slot} == {item.Kind} && ")}{IsComplete(item.Layout)})")
                .Line($"var read = {Create(item.Layout, message.KeepsUnknown)};").Line("value = read;")
                .Line($"return {(isWellFormed is null ? "true" : isWellFormed.IsStatic ? "IsWellFormed(key)" : "read.IsWellFormed()")};").Close();
        }

        code.Line("return false;").Close();
    }

    private static string Declaration(Field field) => field switch
    {
        { Repetition: Repetition.Array or Repetition.Dictionary } => $"{field.Type.FullName()}.Builder {field.Slot} = null",
        { Repetition: Repetition.Sequence } => $"global::System.Collections.Generic.List<{Arguments(field)}> {field.Slot} = null",
        { Shape: Shape.Number } => $"{(field.IsWide ? "ulong" : "int")} {field.Slot} = {field.Default ?? 0}",
        { Generation: { } second } => $"global::Gossip.NodeId {field.Slot} = default; ulong field{second} = 0",
        { Shape: Shape.Text } => $"var {field.Slot} = \"\"",
        { Shape: Shape.Bytes } => $"global::System.ReadOnlySpan<byte> {field.Slot} = default",
        _ => $"{field.Type.FullName()} {field.Slot} = default",
    };

    private static string Arguments(Field field) => string.Join(", ", ((INamedTypeSymbol)field.Type).TypeArguments.Select(Symbols.FullName));

    /// <summary>Creates the collection of a repeated field. Many messages have one item, which then needs no copy.</summary>
    private static string NewCollection(Field field) => field.Repetition switch
    {
        Repetition.Array => $"{Immutable}.ImmutableArray.CreateBuilder<{Arguments(field)}>(1)",
        Repetition.Dictionary => $"{EmptyDictionary(field)}.ToBuilder()",
        _ => "new()",
    };

    private static string EmptyDictionary(Field field) =>
        $"{field.Type.FullName()}.Empty{(field.Key!.Name == nameof(String) ? ".WithComparers(global::System.StringComparer.Ordinal)" : "")}";

    private static string Read(Field field) => field switch
    {
        { IsWriteOnly: true } => "",
        { Repetition: not Repetition.None } => $"{field.Slot} ??= {NewCollection(field)}; "
            + (field.MaxCount is { } max ? $"if ({field.Slot}.Count == {max}) return false; " : "") + ReadItem(field),
        { Shape: Shape.Message or Shape.Custom } => $"if (!{Call(field, $"out {field.Slot}")}) return false;",
        { Shape: Shape.Headers } => $"if (!{field.Slot}.TryAdd(bytes, {field.Number}, reader.Bytes)) return false;",
        { Shape: Shape.Text } => $"reader.{(field.Is("AllowsInvalidText") ? "Read" : "ReadExact")}(ref {field.Slot}, {field.MaxBytes});",
        { Shape: Shape.Bytes } when field.Is("SkipsOtherTypes") => $"if (reader.Type == WireType.Bytes) {field.Slot} = reader.Bytes;",
        { Shape: Shape.Bytes } when field.Is("IsOptional") => $"{field.Slot} = reader.Bytes;",
        { Shape: Shape.Bytes, MaxBytes: { } max } => $"reader.Read(ref {field.Slot}); if ({field.Slot}.Length > {max}) return false;",
        _ => $"reader.Read(ref {field.Slot});",
    };

    private static string ReadItem(Field field)
    {
        var slot = field.Slot;
        var key = $"key{field.Number}";
        var item = $"item{field.Number}";
        return field switch
        {
            { Shape: Shape.Custom } => $"if (!{Call(field, slot)}) return false;",
            { Shape: Shape.Number } => $"{slot}.Add((long)reader.Number);",
            { Shape: Shape.Id or Shape.Instance } => $"{field.Item.FullName()} {item} = default; reader.Read(ref {item}); {slot}.Add({item});",
            { Key: null } => $"if (!{Call(field, $"out var {item}")}) return false; {slot}.Add({item});",
            { Repetition: Repetition.Dictionary } =>
                $"if (!{Call(field, $"out var {key}, out var {item}")} || {slot}.ContainsKey({key})) return false; {slot}.Add({key}, {item});",
            _ => $"if (!{Call(field, $"out var {key}, out var {item}")}) return false; {slot}.Add(new({key}, {item}));",
        };
    }

    private static string Call(Field field, string results) =>
        $"{(field.Reader?.ContainingType ?? field.Item).FullName()}.{field.Reader?.Name ?? "TryRead"}"
        + $"(reader.Bytes, {string.Concat(field.Context.Select(static item => $"{item.Name}, "))}{results})";

    /// <summary>The condition that all required fields of a type were read.</summary>
    private static string IsComplete(MessageLayout layout) => string.Join(" && ", Requirements(layout).DefaultIfEmpty("true"));

    private static IEnumerable<string> Requirements(MessageLayout layout) => layout.Own.Select(static field => field switch
    {
        { IsRequired: false } => null,
        { IsObject: true } => $"{field.Slot} is not null",
        { Shape: Shape.Text or Shape.Bytes } => $"{field.Slot}.Length > 0",
        _ => field.Type.Has("IsNone") || field.Generation is not null ? $"!{field.Slot}.IsNone" : $"{field.Slot} != default",
    }).OfType<string>().Concat(layout.Inlined.Where(static member => !member.IsNullable).SelectMany(static member => Requirements(member.Layout)));

    private static string Create(MessageLayout layout, bool keepsUnknown)
    {
        var values = layout.Own.Where(static field => !field.IsWriteOnly).Select(static field => (field.Name, Code: Value(field))).ToList();
        foreach (var (name, inner, isNullable) in layout.Inlined)
        {
            var value = Create(inner, keepsUnknown: false);
            values.Add((name, isNullable ? $"{IsComplete(inner)} ? {value} : null" : value));
        }

        if (keepsUnknown)
        {
            values.Add(("Unknown", "unknown.Encoded"));
        }

        // A record also has a constructor that copies it.
        var constructor = layout.Type.InstanceConstructors.Where(method => !method.Parameters.Any(item => item.Type.Name == layout.Type.Name))
            .OrderBy(method => values.Count(value => MessageLayout.Takes(method, value.Name))).ThenBy(static method => method.Parameters.Length).Last();
        var arguments = from parameter in constructor.Parameters
                        let value = values.Find(value => value.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)).Code
                        where value is not null || !parameter.IsOptional
                        select $"{parameter.Name}: {value ?? "default"}";

        // A required property without a field is set by the setter of another property, so it comes first.
        var unset = layout.Type.GetMembers().OfType<IPropertySymbol>().Where(item => item.IsRequired && !values.Exists(value => value.Name == item.Name));
        var properties = unset.Select(static item => $"{item.Name} = default")
            .Concat(values.Where(value => !MessageLayout.Takes(constructor, value.Name)).Select(static value => $"{value.Name} = {value.Code}"));
        return $"new {layout.Type.FullName()}({string.Join(", ", arguments)}) {{ {string.Join(", ", properties)} }}";
    }

    private static string Value(Field field) => field switch
    {
        { Repetition: Repetition.Array } => $"{field.Slot}?.DrainToImmutable() ?? []",
        { Repetition: Repetition.Dictionary } => $"{field.Slot}?.ToImmutable() ?? {EmptyDictionary(field)}",
        { Repetition: Repetition.Sequence } => $"({field.Type.FullName()}){field.Slot} ?? []",
        { Item.Name: nameof(TimeSpan) } => $"new global::System.TimeSpan((long){field.Slot})",
        { Shape: Shape.Number } => $"({field.Type.FullName()}){field.Slot}",
        { Generation: { } second } => $"new {field.Type.FullName()}({field.Slot}, field{second})",
        { Type.IsRefLikeType: true } => field.Slot,
        { Shape: Shape.Bytes } when field.Is("MayShare") => $"global::Gossip.Wire.SharedBytes.Keep({field.Slot})",
        { Shape: Shape.Bytes } when field.Is("IsOptional") => $"{field.Slot}.IsEmpty ? null : {field.Slot}.ToArray()",
        { Shape: Shape.Bytes } => $"{field.Slot}.ToArray()",
        _ => field.Slot,
    };
}
