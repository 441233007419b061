using System.Text;
using System.Threading.Channels;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>
/// Writes results as human-readable text or as JSON. Text may come from other nodes, so it must be sanitized with <see cref="UntrustedText"/>. This class
/// sanitizes all text, so that no command can skip that step. Only the content of messages and values without a label reaches a file or a pipe unchanged.
/// </summary>
internal sealed class OutputWriter(Terminal terminal, bool isJson)
{
    private const string ClearScreen = "\e[H\e[J";

    /// <summary>The length from which a list is written in parts. The columns of a shorter table have one width.</summary>
    private const int PartLength = 256 * 1024;

    private bool _hasDrawn;

    /// <summary>Whether results are written as JSON. Commands in <c>gossip shell</c> inherit this from the shell.</summary>
    public bool IsJson => isJson;

    /// <summary>Whether payloads are written as bytes: the output is a file or a pipe, and not JSON.</summary>
    public bool IsBinary => !isJson && terminal.OpenBinaryOutput is not null;

    /// <summary>Writes a list as a table, or as a JSON array on one line.</summary>
    public void Table<T>(IReadOnlyCollection<T> items, params IReadOnlyList<Column<T>> columns)
    {
        var list = CreateList(columns);
        foreach (var item in items)
        {
            list.Add(item);
        }

        terminal.Output.Write(list.Take(isLast: true));
        terminal.Output.Flush();
    }

    /// <summary>Works like <see cref="Table"/>, but writes a long list while it arrives.</summary>
    public async Task TableAsync<T>(IAsyncEnumerable<T> items, IReadOnlyList<Column<T>> columns, CancellationToken cancellationToken)
    {
        // The voter drops a list's snapshot after a pause, so a slow reader of the output must not stop the reading. Its text waits here.
        var parts = Channel.CreateUnbounded<string>();
        var writing = Task.Run(WritePartsAsync, cancellationToken);
        try
        {
            var list = CreateList(columns);
            await foreach (var item in items.WithCancellation(cancellationToken))
            {
                list.Add(item);
                if (list.PendingLength >= PartLength)
                {
                    parts.Writer.TryWrite(list.Take(isLast: false));
                }
            }

            parts.Writer.TryWrite(list.Take(isLast: true));
        }
        finally
        {
            parts.Writer.Complete();
            await writing.WaitAsync(cancellationToken);
        }

        async Task WritePartsAsync()
        {
            await foreach (var part in parts.Reader.ReadAllAsync(cancellationToken))
            {
                await terminal.Output.WriteAsync(part, cancellationToken);
                await terminal.Output.FlushAsync(cancellationToken);
            }
        }
    }

    /// <summary>Writes a list that replaces the previous one on the screen, for commands that continuously show the current state.</summary>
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

    /// <summary>Writes a table in text mode only. Use it if JSON mode has already printed the same data as part of another result.</summary>
    public void TableIfText<T>(IReadOnlyCollection<T> items, params IReadOnlyList<Column<T>> columns)
    {
        if (!isJson)
        {
            Table(items, columns);
        }
    }

    /// <summary>Works like <see cref="TableIfText"/>, but truncates nothing. Use it for a result that the user cannot ask for again.</summary>
    public void WholeTableIfText<T>(IReadOnlyCollection<T> items, params IReadOnlyList<Column<T>> columns) =>
        new OutputWriter(terminal with { Width = null }, isJson).TableIfText(items, columns);

    /// <summary>Writes one result: a line of text, or a line of JSON.</summary>
    public void Line<T>(T result, string text)
    {
        terminal.Output.WriteLine(isJson ? ToolJson.Write(result) : UntrustedText.Clean(text, int.MaxValue));
        terminal.Output.Flush();
    }

    /// <summary>Writes one result that carries a payload. Unlike other results, it fails if the output has no reader.</summary>
    /// <param name="result">The result, for JSON.</param>
    /// <param name="label">The text before the payload. If null, a file or a pipe gets the payload alone, without a line end.</param>
    /// <param name="payload">The payload.</param>
    /// <exception cref="IOException">The result was not written.</exception>
    public void Data<T>(T result, string? label, MessagePayload payload)
    {
        if (payload.Kind == PayloadKind.Orleans)
        {
            var note = $"{payload.Size} bytes in Orleans' form, which only silos and their clients read. To see it, register its type with a codec.";
            if (label is null)
            {
                Hint(note); // a script may pass the bytes on
            }
            else
            {
                payload = MessagePayload.FromText(note);
            }
        }

        if (terminal.OpenBinaryOutput is not { } open)
        {
            Line(result, isJson ? "" : label + MessageContent.ToDisplayText(payload));
            return;
        }

        byte[] bytes;
        if (isJson)
        {
            bytes = Utf8(ToolJson.Write(result) + Environment.NewLine);
        }
        else if (label is null)
        {
            bytes = MessageContent.ToBytes(payload).ToArray();
        }
        else
        {
            bytes = Utf8(UntrustedText.Clean(label + MessageContent.ToDisplayText(payload), int.MaxValue) + Environment.NewLine);
        }

        // One write, so that the lines of several processes do not mix in a file that they share.
        using var output = open();
        output.Write(bytes);

        static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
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

    private IListText<T> CreateList<T>(IReadOnlyList<Column<T>> columns) => isJson ? new JsonList<T>() : new TextTable<T>(terminal.Width, columns);
}
