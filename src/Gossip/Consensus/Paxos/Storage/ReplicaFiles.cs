using System.Runtime.ExceptionServices;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>A replica's log and checkpoint, and the steps that replace them. <see cref="DiskStorage"/> decides when to take each step.</summary>
internal sealed class ReplicaFiles : IDisposable
{
    /// <summary>Replaying a round takes about as long as this many edits.</summary>
    private const int RoundSteps = 3;

    private readonly StorageDirectory _directory;
    private readonly RecordFormat _format;
    private readonly FlushWatermark _mark;
    private readonly long _minLogBytes;
    private LogFile _log;
    private FileList? _files; // null in a directory of version 1
    private long _checkpointBytes;

    // The steps of the latest state, of the checkpoint in the background, and of the last complete one. After a start that is unknown, so one comes early.
    private long _steps;
    private long _stepsOfBegun;
    private long _stepsOfCheckpoint;

    public ReplicaFiles(StorageDirectory directory, RecordFormat format, StorageContents contents, long minLogBytes)
    {
        _directory = directory;
        _format = format;
        _minLogBytes = minLogBytes;
        Checkpoints = new CheckpointWriter(directory, format);
        _mark = new FlushWatermark(directory);
        _files = contents.Files;
        _checkpointBytes = contents.CheckpointBytes;
        _log = new LogFile(directory, directory.OpenLog(contents.Log.Number), contents.Log, contents.Sequence);
    }

    public CheckpointWriter Checkpoints { get; }

    /// <summary>The size of the logs since the checkpoint.</summary>
    public long LogBytes => (_files?.LogBytes ?? 0) + _log.Bytes;

    /// <summary>Whether the directory has the layout <see cref="ReplicaIdentity.LargeVersion"/>.</summary>
    public bool IsLarge => _files is not null;

    public LogLimits Limits => new(_minLogBytes, _checkpointBytes, IsLarge, Math.Abs(_steps - _stepsOfCheckpoint));

    /// <summary>Appends records to the log. Returns false if they do not fit a directory of version 1, so that a checkpoint must take their place.</summary>
    public bool TryAppend(IReadOnlyList<AcceptorRecord> records, CheckpointRecord state, CheckpointRecord durable)
    {
        var needsPieces = records.Any(LargeRecord.IsNeededFor) || records.Sum(static record => (long)RecordFormat.SizeHint(record)) > _format.FrameBytes;
        if (!IsLarge && (needsPieces || HasLargeValue(records, state)))
        {
            return false;
        }

        if (needsPieces)
        {
            // The resulting state is written in place of the records. Only its difference from the durable state takes space.
            foreach (var frame in LargeRecord.Encode(state, durable, _format))
            {
                _log.Append(frame);
            }
        }
        else if (records.Count > 0)
        {
            var size = WireEncoding.SizeOf(records, RecordFormat.WriteRecords);
            using var frame = new RentedBuffer(size);
            WireEncoding.Write(frame.Bytes.AsSpan(0, size), records, RecordFormat.WriteRecords);
            _log.Append(frame.Bytes.AsMemory(0, size), preallocates: true);
        }

        _steps = StepsOf(state);
        return true;
    }

    /// <summary>Writes a checkpoint and an empty log, and relies on none of the existing files.</summary>
    public void ReplaceLog(CheckpointRecord state)
    {
        var next = CreateNextLog();
        if (IsLarge || LargeRecord.IsNeededFor(state))
        {
            _files = Checkpoints.Write(state, next);
            _checkpointBytes = _files.Checkpoint.Bytes;
        }
        else
        {
            var record = RecordFormat.Encode(state);
            _directory.WriteCheckpoint(next.Number, next.Sequence, record);
            _checkpointBytes = record.Length;
        }

        SwitchTo(next);
        _steps = StepsOf(state);
        _stepsOfCheckpoint = _steps;
        _directory.DeleteFiles((_, number) => number < next.Number);
    }

    /// <summary>Switches to a new log, and writes the checkpoint in the background.</summary>
    public void BeginCheckpoint(CheckpointRecord state, Action<Action> run, Action? onFailed)
    {
        var next = CreateNextLog();
        var files = _files!.With(_log.Written);
        _directory.WriteCheckpoint(next.Number, next.Sequence, files.Encode());
        SwitchTo(next);
        _files = files;
        _stepsOfBegun = StepsOf(state);
        Checkpoints.Begin(state, next, run, onFailed);
    }

    public void EndCheckpoint()
    {
        var (files, error) = Checkpoints.End();
        if (error is not null)
        {
            ExceptionDispatchInfo.Throw(error is IOException or UnauthorizedAccessException ? new CheckpointException(error) : error);
        }

        if (files is not null)
        {
            _files = files;
            _checkpointBytes = files.Checkpoint.Bytes;
            _stepsOfCheckpoint = _stepsOfBegun;
        }
    }

    /// <summary>Records how far the log is flushed, so that a later start can tell damage from a crash.</summary>
    public void MarkFlushed() => _mark.Write(_log.Sequence);

    public void Dispose()
    {
        _log.Dispose();
        _mark.Dispose();
    }

    private static bool HasLargeValue(IReadOnlyList<AcceptorRecord> records, CheckpointRecord state) =>
        LargeRecord.IsNeededFor(state) || records.Any(static record => record is AcceptRecord { Value.State.IsLarge: true });

    private long StepsOf(CheckpointRecord state) => (RoundSteps * _log.Sequence) + (state.Value?.State.Steps ?? 0);

    private StoredFile CreateNextLog()
    {
        _directory.CheckOwner(); // so that another process's files are not overwritten
        var number = _log.Written.Number + 1;
        while (_directory.Exists(StorageDirectory.CheckpointFile(number)))
        {
            number++; // a failed attempt has left this checkpoint, and the file list on the disk may refer to it
        }

        _directory.WriteLog(number, []);
        return new StoredFile(number, _log.Sequence, 0);
    }

    private void SwitchTo(StoredFile next)
    {
        var log = new LogFile(_directory, _directory.OpenLog(next.Number), next, next.Sequence);
        _log.Dispose();
        _log = log;
    }
}
