namespace Gossip.Tool;

/// <summary>The saved settings of a Unix terminal, such as echo and line editing. On Windows, and without a terminal, it does nothing.</summary>
internal sealed class TerminalMode
{
    private readonly int _terminal;
    private readonly byte[] _mode = new byte[Libc.OpaqueSize];
    private readonly bool _isKnown;

    /// <param name="terminal">The file descriptor. Default: standard input.</param>
    public TerminalMode(int terminal = 0) => (_terminal, _isKnown) = (terminal, !OperatingSystem.IsWindows() && Libc.GetMode(terminal, _mode) == 0);

    public void Restore() => _ = _isKnown ? Libc.SetMode(_terminal, when: 0, _mode) : 0;
}
