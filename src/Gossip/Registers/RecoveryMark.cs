using Gossip.Agreement;

namespace Gossip.Registers;

/// <summary>A file that keeps the node Degraded after a recovery that may have left writes on a disk, until an operator acknowledges it. Thread-safe.</summary>
internal sealed class RecoveryMark(string directory)
{
    public const string Problem = "The store was recovered without the data of some voters, so it may lack writes. "
        + "Follow \"After a recovery\" in docs/orleans/data-directories.md, and then run `gossip table acknowledge`.";

    private const string FileName = "check-recovery";

    private readonly Lock _gate = new();
    private readonly string _file = Path.Combine(directory, FileName);
    private volatile State _state = File.Exists(Path.Combine(directory, FileName)) ? State.Written : State.None;

    private enum State
    {
        None,
        Unwritten,
        Written,
    }

    /// <summary>Whether the mark is set. Deleting the file acknowledges it too. Without a mark, a hanging disk cannot block the health check.</summary>
    public bool IsSet => _state == State.Unwritten || (_state == State.Written && File.Exists(_file));

    public void Set() => _state = State.Unwritten;

    /// <summary>Must run before the storage records that it has left the old register.</summary>
    /// <exception cref="TableStoreException">The file cannot be written.</exception>
    public void WriteIfDue()
    {
        lock (_gate)
        {
            if (_state == State.Unwritten)
            {
                DurableFile.Write(directory, FileName);
                _state = State.Written;
            }
        }
    }

    /// <summary>Returns whether the mark was set.</summary>
    /// <exception cref="TableStoreException">The file cannot be deleted.</exception>
    public bool Clear()
    {
        lock (_gate)
        {
            var wasSet = IsSet;
            try
            {
                if (wasSet)
                {
                    File.Delete(_file);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw StorageErrors.Unwritable(directory, e);
            }

            _state = State.None;
            return wasSet;
        }
    }
}
