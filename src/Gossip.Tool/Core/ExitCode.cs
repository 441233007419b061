namespace Gossip.Tool;

/// <summary>The exit codes of the command. Scripts rely on them, and docs/reference/tool.md lists them.</summary>
internal static class ExitCode
{
    public const int Success = 0;

    /// <summary>The command ran, but the result is negative: for example, a message was not handled, a lock is already held, or a key does not exist.</summary>
    public const int Failed = 1;

    /// <summary>The arguments or the configuration are wrong. Nothing was sent.</summary>
    public const int Usage = 2;

    /// <summary>No member was reached, or the table has no majority.</summary>
    public const int Unavailable = 3;

    /// <summary>Ctrl+C ended a command that had not finished.</summary>
    public const int Interrupted = 130;
}

/// <summary>Ends the command with a message for the user and an exit code.</summary>
internal sealed class ToolException(int exitCode, string message) : Exception(message)
{
    public int ExitCode => exitCode;

    /// <summary>The part of the message that says why, for a command that tries again. Null if the whole message says that.</summary>
    public string? Cause { get; init; }
}
