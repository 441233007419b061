using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>
/// Writes results as text for people, or as JSON for programs. Text of other nodes passes <see cref="UntrustedText"/> here, so no verb can forget it.
/// </summary>
internal sealed class Output(Terminal terminal, bool isJson)
{
    private const string ClearScreen = "\e[H\e[J";

    private static readonly JsonSerializerOptions Format = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.Default, // escapes all that a terminal could obey
        Converters = { new JsonStringEnumConverter(), new GossipJsonConverter() },
    };

    private bool _hasDrawn;

    /// <summary>Whether results are JSON. A shell passes this on to its lines.</summary>
    public bool IsJson => isJson;

    /// <summary>Writes a list: a table, or one line with a JSON array.</summary>
    public void Table<T>(IReadOnlyCollection<T> items, params IReadOnlyList<Column<T>> columns)
    {
        if (isJson)
        {
            terminal.Output.WriteLine(JsonSerializer.Serialize(items, Format));
        }
        else
        {
            TextTable.Write(terminal.Output, terminal.Width, items, columns);
        }

        terminal.Output.Flush();
    }

    /// <summary>Writes a list in place of the last one, for commands that keep showing the current state.</summary>
    public void Redraw<T>(IReadOnlyCollection<T> items, params IReadOnlyList<Column<T>> columns)
    {
        if (!isJson && terminal.Width is not null)
        {
            terminal.Output.Write(ClearScreen);
        }
        else if (!isJson && _hasDrawn)
        {
            terminal.Output.WriteLine();
        }

        _hasDrawn = true;
        Table(items, columns);
    }

    /// <summary>Writes a table in text mode only. Use it for data that the JSON of an earlier result already contains.</summary>
    public void Text<T>(IReadOnlyCollection<T> items, params IReadOnlyList<Column<T>> columns)
    {
        if (!isJson)
        {
            Table(items, columns);
        }
    }

    /// <summary>Writes one result: a line of text, or a line of JSON.</summary>
    public void Line<T>(T result, string text)
    {
        terminal.Output.WriteLine(isJson ? JsonSerializer.Serialize(result, Format) : UntrustedText.Clean(text, int.MaxValue));
        terminal.Output.Flush();
    }

    /// <summary>Writes one result that takes several lines of text.</summary>
    public void Lines<T>(T result, IEnumerable<string> text)
    {
        if (isJson)
        {
            Line(result, "");
            return;
        }

        foreach (var line in text)
        {
            Line(result, line);
        }
    }

    /// <summary>Writes something that is not a result, such as what to do next. It goes to standard error, and is left out in JSON mode.</summary>
    public void Hint(string text)
    {
        if (!isJson)
        {
            terminal.Error.WriteLine(UntrustedText.Clean(text, int.MaxValue));
        }
    }
}
