using System.Security.Cryptography;
using Gossip.Coordination;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

/// <summary>An acceptor of the lock store with its directory. The test decides when a checkpoint in the background runs.</summary>
internal sealed class StoredVoter : IAsyncDisposable
{
    public const int MinLogBytes = 4000;

    /// <summary>So small that records of a few entries span frames, and large enough for one ordinary record.</summary>
    public const int FrameBytes = 1500;

    public static readonly ValueFormat Values = new(new CoordinationFormat(CoordinationLimits.DefaultLeaseTime));
    private static readonly AcceptorId Self = new(NodeId.Derive("test", "one"), new Guid("11111111-2222-3333-4444-555555555555"));

    private DiskStorage? _storage;
    private Action? _background;
    private int _writes;

    /// <summary>The directory. It is in memory where that is possible, because the tests flush thousands of times.</summary>
    public string Path { get; } = Directory.CreateDirectory(
        System.IO.Path.Combine(Directory.Exists("/dev/shm") ? "/dev/shm" : System.IO.Path.GetTempPath(), $"gossip-store-{Guid.NewGuid():N}")).FullName;

    public Action<DiskStep>? BeforeStep { get; set; }

    public DamagePolicy Policy { get; init; }

    public DiskStorage Storage => _storage!;

    public Acceptor Acceptor { get; private set; } = new(Self);

    /// <summary>The state after the last write that returned.</summary>
    public CheckpointRecord Acknowledged { get; private set; } = CheckpointRecord.Empty;

    /// <summary>The errors after which a call was repeated, as <c>StorageWriter</c> does.</summary>
    public List<TableStoreException> Errors { get; } = [];

    public int BackgroundFailures { get; private set; }

    public int Checkpoints { get; private set; }

    public bool IsCheckpointPending => _background is not null;

    public int Version => StorageDirectory.PeekIdentity(Path)!.Version;

    public CoordinationState State => (CoordinationState)Acceptor.Value!.State;

    public static string Describe(CheckpointRecord record) =>
        $"{record with { Value = null, PreviousValue = null, FollowedRegister = null }} {record.FollowedRegister?.HistoryId} {Describe(record.Value)} "
        + $"{Describe(record.PreviousValue)}";

    public static CoordinationState With(CoordinationState state, string prefix, int count, int size = 200) => Enumerable.Range(0, count)
        .Aggregate(state, (before, i) => (CoordinationState)((IRegisterState)before).Apply(Set($"{prefix}{i}", size, (byte)i), out _));

    public static CoordinationState Large(int count, int size = 200) => With((CoordinationState)Values.States.Empty, "k", count, size) with { IsLarge = true };

    public static RegisterValue ValueOf(IRegisterState state, int epoch = 1) => new()
    {
        HistoryId = new HistoryId { Incarnation = Self.ReplicaId },
        Configuration = Configuration.Of(epoch, [Self]),
        Position = new Position(epoch, default),
        Sessions = Sessions.None,
        State = state,
    };

    public string[] Files() => [.. Directory.GetFiles(Path).Select(static file => System.IO.Path.GetFileName(file)).Order(StringComparer.Ordinal)];

    public long SizeOf(string pattern) => new DirectoryInfo(Path).EnumerateFiles(pattern).Sum(static file => file.Length);

    public Dictionary<string, byte[]> Read() => Files().Where(static name => name != "lock").ToDictionary(static name => name, name => ReadShared(Of(name)));

    public string Of(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Replaces all files of the closed store.</summary>
    public void Restore(Dictionary<string, byte[]> files)
    {
        Array.ForEach(Directory.GetFiles(Path), File.Delete);
        foreach (var (name, bytes) in files)
        {
            File.WriteAllBytes(Of(name), bytes);
        }
    }

    /// <summary>Opens the store, after closing it if necessary.</summary>
    /// <returns>A description of the state that it has.</returns>
    public async Task<string> OpenAsync(int minLogBytes = MinLogBytes, int frameBytes = FrameBytes, bool usesWorkers = false)
    {
        await CloseAsync();
        await RetryAsync(() =>
        {
            _storage = DiskStorage.Open(
                Path, Self.Node, Self.ReplicaId, Values, minLogBytes, openToken: Policy == default ? null : Guid.NewGuid(),
                frameBytes: frameBytes, beforeStep: step => BeforeStep?.Invoke(step), policy: Policy);
            return default;
        });
        Storage.RunInBackground = usesWorkers ? Storage.RunInBackground : action => (_background, Checkpoints) = (action, Checkpoints + 1);
        Storage.BackgroundFailed = () => BackgroundFailures++;
        Acceptor = Storage.Recovered ?? new Acceptor(Self);
        return Describe(Acceptor.CreateCheckpoint());
    }

    public async Task CloseAsync()
    {
        var closing = _storage?.DisposeAsync() ?? default;
        RunCheckpoint();
        await closing;
        _storage = null;
    }

    public void RunCheckpoint() => Interlocked.Exchange(ref _background, null)?.Invoke();

    public async Task AppendAsync(params AcceptorRecord[] records)
    {
        Array.ForEach(records, Acceptor.Apply);
        await RetryAsync(() => Storage.AppendAsync(records, Acceptor.CreateCheckpoint, CancellationToken.None));
        Acknowledged = Acceptor.CreateCheckpoint();
    }

    public Task InstallAsync(IRegisterState state) =>
        AppendAsync(new InstallRecord(default, ValueOf(state, (int)(Acceptor.Value?.Configuration.Epoch ?? 0) + 1)));

    /// <summary>Accepts a whole value, as a voter does that lags.</summary>
    public Task AcceptAsync(IRegisterState state) => AppendAsync(Accept(ValueDelta.Of(Acceptor.Value!.WithState(state))));

    public Task BindAsync() => AppendAsync(new BindRecord(Self.ReplicaId, Self, RegisterValue.CreateInitial(Configuration.Of(0, [Self]), Values.States.Empty)));

    /// <summary>Accepts a batch that writes one of ten entries.</summary>
    public Task WriteAsync(int size = 200) => ApplyAsync(Set($"k{_writes % 10}", size, (byte)++_writes));

    /// <summary>Accepts a batch with one change.</summary>
    public Task ApplyAsync(byte[] change)
    {
        var evaluation = new BatchEvaluator(Acceptor.Value!);
        Assert.True(evaluation.ApplyMaintenance(change));
        var (batch, value) = evaluation.Finish(default, [], []);
        return AppendAsync(Accept(new ValueDelta(Acceptor.Value!.Position, [batch], null, value.Position)) with { Value = value });
    }

    /// <summary>Writes until a checkpoint waits to run in the background.</summary>
    public async Task WriteUntilCheckpointAsync()
    {
        for (var left = 200; !IsCheckpointPending; left--)
        {
            Assert.True(left > 0, "No checkpoint begins.");
            await WriteAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        BeforeStep = null;
        await CloseAsync();
        Directory.Delete(Path, recursive: true);
    }

    private static byte[] Set(string key, int size, byte fill) =>
        OperationFormat.Encode(new WriteStore([], [new SetEntry(key, PayloadKind.Bytes, Enumerable.Repeat(fill, size).ToArray())]));

    private static string Describe(RegisterValue? value) => value is null ? "none" : Convert.ToHexString(SHA256.HashData(value.State.IsLarge
        ? [.. value.WithState(Values.States.Empty).Encoded.Span, .. value.State.PiecesSince(Values.States.Empty).SelectMany(static piece => piece)]
        : value.Encoded.ToArray()))[..16];

    private AcceptRecord Accept(ValueDelta delta)
    {
        var ballot = new Ballot(Acceptor.PromisedBallot.Round + 1, new NodeInstance(Self.Node, 1));
        return new AcceptRecord(ballot, ballot, delta);
    }

    private async Task RetryAsync(Func<ValueTask> call)
    {
        while (true)
        {
            try
            {
                await call();
                return;
            }
            catch (TableStoreException e) when (e.Failure == TableStoreFailure.Unwritable && Errors.Count < 3)
            {
                Errors.Add(e);
                RunCheckpoint(); // the retry waits for it
            }
        }
    }

    /// <summary>On Windows, a file that the store has open for writing can be read only by sharing it.</summary>
    private static byte[] ReadShared(string file)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }
}
