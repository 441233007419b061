using System.Text;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>Reads lines at a prompt, with history and completion.</summary>
/// <param name="readKey">Waits for the next key.</param>
/// <param name="output">The terminal.</param>
/// <param name="width">The width of the terminal. If a line is longer, only the part around the cursor is shown.</param>
/// <param name="complete">Gets the possible completions for a line and a cursor position.</param>
internal sealed class LineEditor(Func<ConsoleKeyInfo> readKey, TextWriter output, int width, Func<string, int, IEnumerable<string>> complete)
{
    private const string Prompt = "gossip> ";
    private const char AsciiDelete = '\x7f';

    private readonly List<string> _history = [];
    private readonly StringBuilder _line = new();
    private int _cursor;
    private int _historyIndex;

    /// <summary>Reads a line. Returns null for Ctrl+D.</summary>
    public string? Read()
    {
        Replace("");
        _historyIndex = _history.Count;
        while (true)
        {
            Draw();
            var key = readKey();
            switch (key.Key, key.Modifiers.HasFlag(ConsoleModifiers.Control))
            {
                case (ConsoleKey.Enter, _):
                    output.WriteLine();
                    return AddToHistory(_line.ToString());
                case (ConsoleKey.D, true) when _line.Length == 0:
                    output.WriteLine();
                    return null;
                case (ConsoleKey.C, true) or (ConsoleKey.Escape, _):
                    Replace("");
                    break;
                case (ConsoleKey.Tab, _):
                    Complete();
                    break;
                default:
                    Edit(key);
                    break;
            }
        }
    }

    private void Edit(ConsoleKeyInfo key)
    {
        switch (key.Key, key.Modifiers.HasFlag(ConsoleModifiers.Control))
        {
            case (ConsoleKey.LeftArrow, _):
                _cursor = Math.Max(0, _cursor - 1);
                break;
            case (ConsoleKey.RightArrow, _):
                _cursor = Math.Min(_line.Length, _cursor + 1);
                break;
            case (ConsoleKey.Home, _) or (ConsoleKey.A, true):
                _cursor = 0;
                break;
            case (ConsoleKey.End, _) or (ConsoleKey.E, true):
                _cursor = _line.Length;
                break;
            case (ConsoleKey.UpArrow, _):
                MoveInHistory(-1);
                break;
            case (ConsoleKey.DownArrow, _):
                MoveInHistory(1);
                break;
            case (ConsoleKey.Backspace, _) when _cursor > 0:
                _line.Remove(--_cursor, 1);
                break;
            case (ConsoleKey.Delete, _) when _cursor < _line.Length:
                _line.Remove(_cursor, 1);
                break;
            case (ConsoleKey.U, true):
                _line.Remove(0, _cursor);
                _cursor = 0;
                break;
            case (ConsoleKey.K, true):
                _line.Length = _cursor;
                break;
            case (_, false) when !char.IsControl(key.KeyChar) && key.KeyChar != AsciiDelete:
                _line.Insert(_cursor++, key.KeyChar);
                break;
        }
    }

    /// <summary>Extends the word at the cursor to the longest prefix that all candidates share. If that adds nothing, lists the candidates.</summary>
    private void Complete()
    {
        var text = _line.ToString(0, _cursor);
        var start = text.LastIndexOf(' ') + 1;
        var word = text[start..];
        var candidates = complete(text, _cursor)
            .Where(candidate => candidate.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            .Distinct(StringComparer.Ordinal)
            .ToList();
        if (candidates.Count == 0)
        {
            return;
        }

        var common = candidates.Aggregate(static (one, other) => one[..one.Zip(other).TakeWhile(static pair => pair.First == pair.Second).Count()]);
        if (candidates.Count == 1)
        {
            common += ' ';
        }
        else if (common.Length <= word.Length)
        {
            output.WriteLine();
            output.WriteLine(UntrustedText.Clean(string.Join("  ", candidates)));
            return;
        }

        _line.Remove(start, word.Length).Insert(start, common);
        _cursor = start + common.Length;
    }

    private string AddToHistory(string line)
    {
        if (!string.IsNullOrWhiteSpace(line) && _history.LastOrDefault() != line)
        {
            _history.Add(line);
        }

        return line;
    }

    private void MoveInHistory(int step)
    {
        _historyIndex = Math.Clamp(_historyIndex + step, 0, _history.Count);
        Replace(_historyIndex < _history.Count ? _history[_historyIndex] : "");
    }

    private void Replace(string text)
    {
        _line.Clear().Append(text);
        _cursor = text.Length;
    }

    private void Draw()
    {
        var availableWidth = Math.Max(1, width - Prompt.Length - 1);
        var start = Math.Max(0, _cursor - availableWidth);
        var visibleText = _line.ToString(start, Math.Min(availableWidth, _line.Length - start));
        output.Write($"\r{Prompt}{visibleText}\e[K\r\e[{Prompt.Length + _cursor - start}C");
        output.Flush();
    }
}
