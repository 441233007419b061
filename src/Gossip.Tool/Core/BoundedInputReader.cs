using System.Text;
using Gossip.Messaging;

namespace Gossip.Tool;

/// <summary>Reads input that may be endless, such as a pipe, and refuses it before it fills the memory.</summary>
/// <param name="Bytes">The most bytes, or characters of text.</param>
/// <param name="Subject">The input, as the start of a sentence.</param>
/// <param name="Advice">The reason for the limit, and the next step.</param>
internal sealed record BoundedInputReader(int Bytes, string Subject, string Advice)
{
    private const int BlockSize = 64 * 1024;

    /// <summary>Leaves room for base64 and UTF-16, which are longer than the value.</summary>
    public static BoundedInputReader OfValue { get; } =
        new(4 * GossipStore.MaxValueSize, "Standard input", $"A value of the store has at most {GossipStore.MaxValueSize} bytes. Store less.");

    public static BoundedInputReader OfKey { get; } = new(BlockSize, "Standard input", "Pass only the key, or its id.");

    public static BoundedInputReader OfShellLine { get; } =
        OfValue with { Subject = "A line of the shell's input", Advice = "Pass a text file with one command a line." };

    public static BoundedInputReader OfMessage(VerbContext call) => new(
        call.Nodes.ReadClientOptions().Messaging.MaxMessageBytes, "Standard input", "That is the limit of a message (Messaging:MaxMessageBytes). Send less.");

    public static BoundedInputReader OfCommandOutput { get; } =
        new(MessageLimits.DefaultMaxMessage, "The command's output", "That is the limit of a reply. Redirect the output to a file.");

    /// <exception cref="ToolException">The stream has too many bytes.</exception>
    public async Task<byte[]> ReadAsync(Stream input, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var block = new byte[BlockSize];
        while (await input.ReadAsync(block, cancellationToken) is > 0 and var count)
        {
            Check(bytes.Length + count);
            bytes.Write(block, 0, count);
        }

        return bytes.ToArray();
    }

    /// <exception cref="ToolException">The text is too long.</exception>
    public string ReadToEnd(TextReader input)
    {
        var text = new StringBuilder();
        var block = new char[BlockSize];
        while (input.Read(block) is > 0 and var count)
        {
            Check(text.Length + count);
            text.Append(block, 0, count);
        }

        return text.ToString();
    }

    /// <summary>Reads as <see cref="TextReader.ReadLine"/> does.</summary>
    /// <exception cref="ToolException">The line is too long.</exception>
    public string? ReadLine(TextReader input)
    {
        var line = new StringBuilder();
        int next;
        while ((next = input.Read()) is not (-1 or '\r' or '\n'))
        {
            Check(line.Length + 1);
            line.Append((char)next);
        }

        if (next == '\r' && input.Peek() == '\n')
        {
            _ = input.Read();
        }

        return next == -1 && line.Length == 0 ? null : line.ToString();
    }

    private void Check(long size)
    {
        if (size > Bytes)
        {
            throw new ToolException(ExitCode.Usage, $"{Subject} has more than {Bytes} bytes. {Advice}");
        }
    }
}
