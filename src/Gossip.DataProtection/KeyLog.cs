using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

internal static partial class KeyLog
{
    [LoggerMessage(940, LogLevel.Warning,
        "The keys of Data Protection could not be read from the store. This instance uses the keys that it has, refuses others, and tries again. "
        + "Check that a majority of the voters runs.")]
    public static partial void ReadFailed(ILogger logger, Exception error);

    [LoggerMessage(941, LogLevel.Information, "Copied {Count} keys and revocations of Data Protection from {Source} to {Prefix} in the store.")]
    public static partial void Copied(ILogger logger, int count, string source, string prefix);

    [LoggerMessage(942, LogLevel.Warning,
        "The keys of Data Protection could not be exchanged with {Repository}, so instances that use only that repository may have other keys. "
        + "Repair it, or remove its PersistKeysTo call if all instances use PersistKeysToGossip.")]
    public static partial void FormerFailed(ILogger logger, string repository, Exception error);

    [LoggerMessage(943, LogLevel.Information,
        "This instance cannot decrypt the key {Key} of Data Protection, so it protects with another. If another application owns the key, "
        + "set Gossip:ApplicationName. Otherwise, pass its certificate to UnprotectKeysWithAnyCertificate.")]
    public static partial void Unreadable(ILogger logger, Guid key, Exception error);
}
