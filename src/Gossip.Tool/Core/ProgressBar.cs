using System.Globalization;

namespace Gossip.Tool;

/// <summary>A line that a terminal redraws, and that disposal erases. Files, pipes and JSON get nothing.</summary>
internal sealed class ProgressBar(Terminal terminal, bool isJson, string unit) : IDisposable
{
    private const string EraseRest = "\e[K";
    private const int Cells = 30;

    private bool _isShown;

    public void Show(long done, long total)
    {
        if (isJson || terminal.Width is not { } width)
        {
            return;
        }

        var filled = (int)Math.Clamp(done * Cells / Math.Max(total, 1), 0, Cells);
        var bar = new string('#', filled).PadRight(Cells, '-');
        var line = string.Create(CultureInfo.InvariantCulture, $"[{bar}] {done} of {total} {unit}");
        Draw(line[..Math.Min(line.Length, width - 1)]); // a line that wraps cannot be redrawn
        _isShown = true;
    }

    public void Dispose()
    {
        if (_isShown)
        {
            Draw("");
        }
    }

    private void Draw(string line)
    {
        terminal.Output.Write($"\r{line}{EraseRest}");
        terminal.Output.Flush();
    }
}
