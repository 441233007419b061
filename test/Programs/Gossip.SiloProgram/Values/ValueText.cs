using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Gossip.SiloProgram.Values;

/// <summary>Shows all that a program can see of a value: its types, private fields, comparers and kinds of times. It uses neither serializer.</summary>
internal static partial class ValueText
{
    public static string Of(object? value) => value is null ? "null" : $"{value.GetType().Name}({ContentOf(value)})";

    /// <summary>Shows each array as a list. The store returns a list for a member that is declared as an interface, as JSON does.</summary>
    public static string AsStored(string text) => ArrayName().Replace(text, "List`1(");

    public static string NameOf(Type type) =>
        type.IsGenericType ? $"{type.Name[..^2]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : type.Name;

    [GeneratedRegex(@"[\w`]+(\[\])+\(", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex ArrayName();

    private static string ContentOf(object value) => value switch
    {
        string or bool => $"{value}",
        byte[] bytes => Convert.ToHexString(bytes),
        DateTime or DateTimeOffset => $"{value:o}",
        IFormattable scalar => scalar.ToString(null, CultureInfo.InvariantCulture),
        IEnumerable items => ItemsOf(items) + value.GetType().GetProperty("Total")?.GetValue(value),
        _ => FieldsOf(value),
    };

    private static string ItemsOf(IEnumerable items)
    {
        var texts = items.Cast<object>().Select(Of);
        var comparer = items.GetType().GetProperty("Comparer") ?? items.GetType().GetProperty("KeyComparer");
        return comparer is null
            ? string.Join(", ", texts)
            : $"{comparer.GetValue(items)!.GetType().Name}: {string.Join(", ", texts.Order(StringComparer.Ordinal))}";
    }

    private static string FieldsOf(object value)
    {
        _ = (value as IHasCache)?.Title;
        var fields = value.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return string.Join(", ", fields.OrderBy(static field => field.MetadataToken).Select(field => Of(field.GetValue(value))));
    }
}

/// <summary>Is shown with its cache full.</summary>
internal interface IHasCache
{
    string Title { get; }
}
