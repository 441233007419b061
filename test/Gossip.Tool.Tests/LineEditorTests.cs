using Xunit;

namespace Gossip.Tool.Tests;

public sealed class LineEditorTests
{
    private static readonly string[] Commands = ["members", "meta", "send"];

    [Theory]
    [InlineData("send⏎", "send")]
    [InlineData("s⇥x⏎", "send x")]
    [InlineData("m⇥⇥m⇥⏎", "members ")] // me, a list, the rest
    [InlineData("ab←←x⏎", "xab")]
    [InlineData("ab⌫c⏎", "ac")]
    public void Keys_edit_and_complete_a_line(string keys, string line) => Assert.Equal(line, Editor(keys, out _).Read());

    [Fact]
    public void Arrows_recall_earlier_lines()
    {
        var editor = Editor("one⏎two⏎↑↑⏎↑↓x⏎", out _);

        Assert.Equal(["one", "two", "one", "x"], Enumerable.Range(0, 4).Select(_ => editor.Read()));
    }

    [Fact]
    public void Candidates_are_listed()
    {
        Editor("me⇥⏎", out var output).Read();

        Assert.Contains("members  meta", output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("send 128 '{\"a\": 1}'  --all", "send", "128", "{\"a\": 1}", "--all")]
    [InlineData("a\"b c\"d ''", "ab cd", "")]
    public void Quotation_marks_keep_words_together(string line, params string[] words) => Assert.Equal(words, CommandLineSplitter.Split(line));

    private static LineEditor Editor(string keys, out StringWriter output)
    {
        var queue = new Queue<char>(keys);
        output = new StringWriter();
        return new LineEditor(() => Key(queue.Dequeue()), output, 80, static (_, _) => Commands);
    }

    private static ConsoleKeyInfo Key(char c) => c switch
    {
        '⏎' => new('\r', ConsoleKey.Enter, false, false, false),
        '⇥' => new('\t', ConsoleKey.Tab, false, false, false),
        '⌫' => new('\b', ConsoleKey.Backspace, false, false, false),
        '←' => new('\0', ConsoleKey.LeftArrow, false, false, false),
        '↑' => new('\0', ConsoleKey.UpArrow, false, false, false),
        '↓' => new('\0', ConsoleKey.DownArrow, false, false, false),
        _ => new(c, default, false, false, false),
    };
}
