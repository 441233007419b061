using System.Text;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>A column of a table.</summary>
/// <param name="Title">The title.</param>
/// <param name="Read">Gets the text of a cell.</param>
internal sealed record Column<T>(string Title, Func<T, string?> Read);

/// <summary>A list that is formatted in parts, so that a long one need not fit in memory.</summary>
internal interface IListText<in T>
{
    /// <summary>About the length of the text that <see cref="Take"/> would return.</summary>
    int PendingLength { get; }

    void Add(T item);

    /// <summary>Formats the items since the last call.</summary>
    string Take(bool isLast);
}

/// <summary>Formats a table, and truncates its cells to fit the terminal. A later part can have wider columns than the first.</summary>
/// <param name="width">The width of the terminal. If the output is redirected, it is null and nothing is truncated.</param>
/// <param name="columns">The columns.</param>
internal sealed class TextTable<T>(int? width, IReadOnlyList<Column<T>> columns) : IListText<T>
{
    private const int Gap = 2;
    private const int MinColumnWidth = 8;

    private readonly List<string[]> _rows = [[.. columns.Select(static column => column.Title)]];
    private readonly int[] _longest = [.. columns.Select(static column => column.Title.Length)];
    private bool _hasBegun;

    public int PendingLength { get; private set; }

    public void Add(T item)
    {
        var row = new string[columns.Count];
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = UntrustedText.Clean(columns[i].Read(item), width ?? int.MaxValue);
            _longest[i] = Math.Max(_longest[i], row[i].Length);
            PendingLength += row[i].Length + Gap;
        }

        _rows.Add(row);
    }

    public string Take(bool isLast)
    {
        var isWhole = isLast && !_hasBegun;
        var visible = Enumerable.Range(0, columns.Count).Where(column => !isWhole || !CanHide(column)).ToList();
        var widths = _longest.Select((longest, column) => visible.Contains(column) ? longest : 0).ToArray();
        if (width is { } maxWidth)
        {
            Shrink(widths, maxWidth - (Gap * (visible.Count - 1)));
        }

        var text = new StringBuilder();
        foreach (var row in _rows)
        {
            // The last column is not padded, because one long value would make all lines as long.
            var cells = visible.Select(column => Fit(row[column], widths[column]).PadRight(column == visible[^1] ? 0 : widths[column] + Gap));
            text.Append(string.Concat(cells).AsSpan().TrimEnd()).AppendLine();
        }

        _rows.Clear();
        _hasBegun = true;
        PendingLength = 0;
        return text.ToString();
    }

    /// <summary>Narrows the widest column, one character at a time, until the table fits or no column is wider than the minimum.</summary>
    private static void Shrink(int[] widths, int availableWidth)
    {
        while (widths.Sum() > availableWidth && widths.Max() is var widest and > MinColumnWidth)
        {
            widths[Array.IndexOf(widths, widest)]--;
        }
    }

    private static string Fit(string cell, int width) => cell.Length <= width ? cell : UntrustedText.Clean(cell, width - 1);

    /// <summary>Empty columns are hidden in a terminal, but kept in redirected output, because scripts select columns by position.</summary>
    private bool CanHide(int column) => width is not null && _rows.Count > 1 && _rows.Skip(1).All(row => row[column].Length == 0);
}

/// <summary>Formats a JSON array on one line.</summary>
internal sealed class JsonList<T> : IListText<T>
{
    private readonly StringBuilder _text = new("[");
    private string _separator = "";

    public int PendingLength => _text.Length;

    public void Add(T item)
    {
        _text.Append(_separator).Append(ToolJson.Write(item));
        _separator = ",";
    }

    public string Take(bool isLast)
    {
        var part = (isLast ? _text.AppendLine("]") : _text).ToString();
        _text.Clear();
        return part;
    }
}
