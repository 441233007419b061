using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>A column of a table.</summary>
/// <param name="Title">The title.</param>
/// <param name="Read">Gets the text of a cell.</param>
internal sealed record Column<T>(string Title, Func<T, string?> Read);

/// <summary>Writes tables, truncating cells to fit the terminal. If the output is redirected, nothing is truncated.</summary>
internal static class TextTable
{
    private const int Gap = 2;
    private const int MinColumnWidth = 8;

    public static void Write<T>(TextWriter writer, int? width, IReadOnlyCollection<T> items, IReadOnlyList<Column<T>> columns)
    {
        var rows = items.Select(item => columns.Select(column => UntrustedText.Clean(column.Read(item), int.MaxValue)).ToArray())
            .Prepend([.. columns.Select(static column => column.Title)]).ToList();

        // Empty columns are hidden in a terminal, but kept in redirected output, because scripts select columns by position.
        var visibleColumns = Enumerable.Range(0, columns.Count)
            .Where(i => width is null || items.Count == 0 || rows.Skip(1).Any(row => row[i].Length > 0))
            .ToList();
        var widths = columns.Select((_, i) => visibleColumns.Contains(i) ? rows.Max(row => row[i].Length) : 0).ToArray();
        if (width is { } maxWidth)
        {
            Shrink(widths, maxWidth - (Gap * (visibleColumns.Count - 1)));
        }

        foreach (var row in rows)
        {
            writer.WriteLine(string.Join(new string(' ', Gap), visibleColumns.Select(i => Fit(row[i], widths[i]))).TrimEnd());
        }
    }

    /// <summary>Narrows the widest column, one character at a time, until the table fits or no column is wider than the minimum.</summary>
    private static void Shrink(int[] widths, int availableWidth)
    {
        while (widths.Sum() > availableWidth && widths.Max() is var widest and > MinColumnWidth)
        {
            widths[Array.IndexOf(widths, widest)]--;
        }
    }

    private static string Fit(string cell, int width) => (cell.Length <= width ? cell : UntrustedText.Clean(cell, width - 1)).PadRight(width);
}
