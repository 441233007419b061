namespace Gossip;

/// <summary>Thrown when a backup cannot be read or imported. The store is unchanged, except with <see cref="StoreBackupFailure.Interrupted"/>.</summary>
public sealed class StoreBackupException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public StoreBackupException(StoreBackupFailure failure, string message, Exception? innerException = null)
        : base(message, innerException) => Failure = failure;

    /// <summary>The kind of failure.</summary>
    public StoreBackupFailure Failure { get => (StoreBackupFailure)Get(0); private init => Set((int)value); }
}

/// <summary>The reasons for a <see cref="StoreBackupException"/>.</summary>
public enum StoreBackupFailure
{
    /// <summary>The data is not a backup, or it is damaged or truncated.</summary>
    Damaged = 0,

    /// <summary>The backup needs a newer version of the library.</summary>
    Unsupported = 1,

    /// <summary>A key of the backup exists with another value, and <see cref="ImportOptions.Overwrite"/> is not set.</summary>
    KeyExists = 2,

    /// <summary>The import failed after it had begun to write, so the store may hold a part of the backup. Repeat the import to complete it.</summary>
    Interrupted = 3,
}
