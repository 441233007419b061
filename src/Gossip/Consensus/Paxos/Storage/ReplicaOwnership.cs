namespace Gossip.Paxos;

/// <summary>This process's claim on a replica's directory, as the identity file records it. It tells a takeover, and an outdated copy. Thread-safe.</summary>
internal sealed class ReplicaOwnership
{
    private readonly StorageDirectory _directory;
    private readonly string _path;
    private readonly Lock _identityGate = new(); // CountOpening and MarkOutdated write the identity file from different threads

    /// <param name="directory">The open directory.</param>
    /// <param name="path">Its path.</param>
    /// <param name="defersCount">Whether the new open count is written only by <see cref="CountOpening"/>.</param>
    public ReplicaOwnership(StorageDirectory directory, string path, bool defersCount)
    {
        _directory = directory;
        _path = path;
        OpenCount = directory.Identity.OpenCount + 1;
        if (directory.IsOverridden && OpenCount > 1)
        {
            OpenCount += OutdatedMark.OverrideOpenings;
        }

        if (!defersCount || OpenCount == 1) // a count above 0 tells the next start that a checkpoint must exist
        {
            directory.SetOpenCount(OpenCount);
        }
    }

    /// <summary>The number of times that this replica was opened, including this time.</summary>
    public long OpenCount { get; }

    /// <summary>The <see cref="ReplicaIdentity.OpenToken"/> that this process has written.</summary>
    public Guid OpenToken => _directory.Identity.OpenToken;

    /// <summary>
    /// Stores <see cref="OpenCount"/>. Call it before the node announces that number. A start that fails earlier has cast no vote, and must not make this
    /// copy look newer than one that has.
    /// </summary>
    /// <exception cref="TableStoreException">The directory cannot be written, or another process has opened it.</exception>
    public void CountOpening()
    {
        try
        {
            lock (_identityGate)
            {
                if (_directory.Identity.OpenCount < OpenCount)
                {
                    _directory.CheckOwner();
                    _directory.SetOpenCount(OpenCount);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw _directory.Unwritable(e);
        }
    }

    /// <summary>Reads the token of the process that has opened the directory last. Empty if the file cannot be read.</summary>
    public Guid ReadOpenToken()
    {
        try
        {
            return StorageDirectory.PeekIdentity(_path)?.OpenToken ?? Guid.Empty;
        }
        catch (TableStoreException)
        {
            return Guid.Empty;
        }
    }

    /// <summary>Reads whether another process has opened the directory since this one did. False if that cannot be read.</summary>
    public bool IsTakenOver()
    {
        var token = ReadOpenToken();
        return token != OpenToken && token != Guid.Empty;
    }

    public void MarkOutdated()
    {
        lock (_identityGate)
        {
            _directory.CheckOwner();
            _directory.MarkOutdated();
        }
    }
}
