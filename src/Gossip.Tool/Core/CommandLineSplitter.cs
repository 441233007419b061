using System.Text;

namespace Gossip.Tool;

/// <summary>Splits a command line into words, as a shell does. Whitespace separates words, except inside single or double quotes.</summary>
internal static class CommandLineSplitter
{
    public static IReadOnlyList<string> Split(string line)
    {
        List<string> words = [];
        var word = new StringBuilder();
        var quote = '\0';
        var isInWord = false;
        foreach (var c in line)
        {
            if (c == quote)
            {
                quote = '\0';
            }
            else if (quote == '\0' && c is '"' or '\'')
            {
                quote = c;
                isInWord = true;
            }
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                EndWord();
            }
            else
            {
                word.Append(c);
                isInWord = true;
            }
        }

        if (quote != '\0')
        {
            throw new ToolException(ExitCode.Usage, $"The quotation mark {quote} is not closed.");
        }

        EndWord();
        return words;

        void EndWord()
        {
            if (isInWord)
            {
                words.Add(word.ToString());
                word.Clear();
                isInWord = false;
            }
        }
    }
}
