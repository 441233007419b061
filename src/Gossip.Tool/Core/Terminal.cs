using Microsoft.Win32.SafeHandles;

namespace Gossip.Tool;

/// <summary>The standard streams of the process, or substitutes in a test.</summary>
/// <param name="Input">Standard input.</param>
/// <param name="Output">Standard output, for results.</param>
/// <param name="Error">Standard error, for problems and logs.</param>
/// <param name="Width">The width of the terminal that shows the output; null when the output goes to a file or another program.</param>
internal sealed record Terminal(TextReader Input, TextWriter Output, TextWriter Error, int? Width)
{
    /// <summary>The width to assume if the terminal does not report one.</summary>
    public const int DefaultWidth = 80;

    private const int StandardOutputDescriptor = 1;

    /// <summary>Whether a person types the input, so that a prompt makes sense.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Opens standard input as bytes. Null if it is a terminal.</summary>
    public Func<Stream>? OpenBinaryInput { get; init; }

    /// <summary>Opens standard output as bytes. Null if it is a terminal, which would take some bytes for control codes.</summary>
    public Func<Stream>? OpenBinaryOutput { get; init; }

    public static Terminal FromConsole() => new(
        Console.In, Console.Out, Console.Error, Console.IsOutputRedirected ? null : Console.WindowWidth is > 0 and var width ? width : DefaultWidth)
    {
        IsInteractive = !Console.IsInputRedirected && !Console.IsOutputRedirected,
        OpenBinaryInput = Console.IsInputRedirected ? Console.OpenStandardInput : null,
        OpenBinaryOutput = Console.IsOutputRedirected ? OpenStandardOutput : null,
    };

    /// <summary>
    /// The console's stream ignores a pipe whose reader has ended, so a lost backup would count as a success. A file keeps that stream, because a
    /// <see cref="FileStream"/> does not move the position that the shell shares.
    /// </summary>
    private static Stream OpenStandardOutput()
    {
        if (!OperatingSystem.IsWindows())
        {
            var output = new FileStream(new SafeFileHandle(StandardOutputDescriptor, ownsHandle: false), FileAccess.Write, bufferSize: 0);
            if (!output.CanSeek)
            {
                return output;
            }

            output.Dispose();
        }

        return Console.OpenStandardOutput();
    }
}
