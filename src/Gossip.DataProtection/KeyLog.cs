using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

internal static partial class KeyLog
{
    [LoggerMessage(940, LogLevel.Warning,
        "The Data Protection keys could not be read from the store. "
        + "This instance uses the keys that it has, rejects others, and retries. Check that a majority of the voters is running.")]
    public static partial void ReadFailed(ILogger logger, Exception error);

    [LoggerMessage(941, LogLevel.Information, "Copied {Count} Data Protection keys and revocations from {Source} to {Prefix} in the store.")]
    public static partial void Copied(ILogger logger, int count, string source, string prefix);

    [LoggerMessage(942, LogLevel.Warning,
        "The Data Protection keys could not be exchanged with {Repository}, so instances that use only that repository may have other keys. "
        + "Repair it, or remove its PersistKeysTo call if all instances use PersistKeysToGossip.")]
    public static partial void FormerFailed(ILogger logger, string repository, Exception error);

    [LoggerMessage(943, LogLevel.Information,
        "This instance cannot decrypt the Data Protection key {Key}, so it uses another key. If another application owns the key, "
        + "set Gossip:ApplicationName. Otherwise, pass its certificate to UnprotectKeysWithAnyCertificate.")]
    public static partial void Unreadable(ILogger logger, Guid key, Exception error);
}
