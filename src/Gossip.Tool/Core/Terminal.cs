using System.Text;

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

    private const int EnableEscapeSequences = 4; // ENABLE_VIRTUAL_TERMINAL_PROCESSING

    /// <summary>Whether a person types the input, so that a prompt makes sense.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Opens standard input as bytes. Null if it is a terminal.</summary>
    public Func<Stream>? OpenBinaryInput { get; init; }

    /// <summary>Opens standard output as bytes. Null if it is a terminal, which would take some bytes for control codes.</summary>
    public Func<Stream>? OpenBinaryOutput { get; init; }

    /// <summary>Tells whether standard output is a pipe whose reader has ended. <see cref="Output"/> drops its text in that case.</summary>
    public Func<bool> IsReaderGone { get; init; } = static () => false;

    /// <summary>Opens the streams of the process. Files and pipes carry UTF-8, whatever the console's code page is.</summary>
    public static Terminal FromConsole()
    {
        if (OperatingSystem.IsWindows())
        {
            PrepareWindowsConsole();
        }

        return new(
            Console.IsInputRedirected ? new StreamReader(Console.OpenStandardInput()) : Console.In,
            Console.IsOutputRedirected ? Utf8Writer(Console.OpenStandardOutput()) : Console.Out,
            Console.IsErrorRedirected ? Utf8Writer(Console.OpenStandardError()) : Console.Error,
            Console.IsOutputRedirected ? null : ReadWidth())
        {
            IsInteractive = !Console.IsInputRedirected && !Console.IsOutputRedirected,
            OpenBinaryInput = Console.IsInputRedirected ? Console.OpenStandardInput : null,
            OpenBinaryOutput = Console.IsOutputRedirected ? static () => new StandardOutput() : null,
            IsReaderGone = Console.IsOutputRedirected ? StandardOutput.IsReaderGone : static () => false,
        };

        static int ReadWidth() => Console.WindowWidth is > 0 and var width ? width : DefaultWidth;
    }

    private static TextWriter Utf8Writer(Stream stream) => TextWriter.Synchronized(new StreamWriter(stream) { AutoFlush = true });

    /// <summary>With UTF-16, .NET uses the console's Unicode functions. UTF-8 would change the code page for later programs too.</summary>
    private static void PrepareWindowsConsole()
    {
        if (!Console.IsInputRedirected)
        {
            Console.InputEncoding = Encoding.Unicode;
        }

        if (!Console.IsOutputRedirected || !Console.IsErrorRedirected)
        {
            Console.OutputEncoding = Encoding.Unicode;
        }

        var console = Win32.GetStdHandle(Win32.StandardOutputHandle);
        if (Win32.GetConsoleMode(console, out var mode) != 0)
        {
            _ = Win32.SetConsoleMode(console, mode | EnableEscapeSequences);
        }
    }
}
