using System.Collections.Immutable;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;

namespace Gossip.Tests.Wire;

/// <summary>Creates seeded values of the declared formats. <see cref="DeclaredFormatTests"/> has hashes of them, so the draws must not change.</summary>
internal sealed class RandomValues(ulong seed)
{
    public SeededRandom Random { get; } = new(seed);

    public AcceptorRequest Request() => (Random.Next(7) switch
    {
        0 => (AcceptorRequest)new Prepare(Ballot(), Position()),
        1 => new Accept(Ballot(), Ballot(), Delta(), Bytes()),
        2 => new Query(Position(), Flag()),
        3 => new StageRequest(Ballot(), Value()),
        4 => new InstallRequest(Ballot(), Value()),
        5 => new RegisterCopyRequest(Flag()),
        _ => new RemoveVoter(Acceptor()),
    }) with
    { Register = Register(), To = Acceptor(), Tag = Bits() };

    public AcceptorReply Reply() => (Random.Next(10) switch
    {
        0 => (AcceptorReply)new Promise(Ballot(), Ballot(), Delta(), Maybe(() => new RoundMetadata(Bytes(), Time()))),
        1 => new Accepted(Ballot()),
        2 => new Rejected(Ballot(), Ballot()),
        3 => new MissingBaseReply(Ballot(), Position()),
        4 => new QueryReply(Ballot(), Position(), Maybe(Delta)) { IsLeaving = Flag() },
        5 => new EpochEndedReply(Register(), Voters()),
        6 => new NoAcceptorReply(Acceptor(), Register(), Maybe(Voters)),
        7 => new StageReply(Position()),
        8 => new InstallReply(Register()),
        _ => new RegisterCopy(Register(), Ballot(), Position(), Number(), Time(), Maybe(Voters), Maybe(Value)),
    }) with
    { From = Acceptor(), Tag = Bits() };

    public AcceptorRecord Record() => Random.Next(6) switch
    {
        0 => new PromiseRecord(Ballot()),
        1 => new AcceptRecord(Ballot(), Ballot(), Delta()),
        2 => new InstallRecord(Ballot(), Value()),
        3 => new BindRecord(Id(), Acceptor(), Value()),
        4 => new LeaveRecord(HistoryId(), Voters()),
        _ => new CheckpointRecord(
            Id(), Acceptor(), Ballot(), Ballot(), Maybe(Value), Maybe(Value), Ballot(), Maybe(() => new LeaveRecord(HistoryId(), Voters()))),
    };

    public Proposal Proposal() => new(Change(), Time(), Flag(), Position(), Id(), Flag() ? Number() : null);

    public ProposalAnswer Answer() => new(new(Instance(), Bits()), (ProposalStatus)(1 + Random.Next(7)), Bytes(), Instance(), Maybe(Delta), Ballot(), Number());

    public TurnMessage Turn() => new((TurnStep)(1 + Random.Next(3)), new WriteTurn(Instance(), Bits()));

    public RegisterOrigin Origin() => new(HistoryId(), Voters());

    public ReplicaIdentity Identity() => new(1 + Small(), Id(), Node(), (long)Bits(), Flag(), Id(), Maybe(() => new ReplicaLabel(Text(), Text(), Text())));

    public PaxosAnnouncement Announcement() => new()
    {
        ReplicaId = Random.NextGuid(),
        IsDurable = Flag(),
        OffersVote = Flag(),
        HasFailed = Flag(),
        IsObserver = Flag(),
        Zone = Text(),
        BootstrapList = Id(),
        InferredBootstrapList = Id(),
        BootstrapIndex = Small() - 1,
        Expect = Small(),
        HistoryId = Flag() ? HistoryId() : default,
        Configuration = Maybe(Voters),
        LostStorageEpoch = Number(),
        OpenCount = Number(),
        Generation = Bits(),
        ReplicaObservations = Some(() => new ReplicaObservation(Id(), Number(), Bits(), Flag())),
    };

    public Batch Batch() => new()
    {
        NewHistoryId = Flag() ? HistoryId() : default,
        Inherited = Maybe(SomeSessions),
        Maintenance = Bytes(),
        Changes = Some(Change),
        Expired = Some(Instance),
        Forgotten = Number(),
        Seal = Some(Acceptor),
    };

    public RegisterValue Value() => new()
    {
        HistoryId = Flag() ? HistoryId() : default,
        Configuration = Voters(),
        NextConfiguration = Maybe(Voters),
        Position = Position(),
        Sessions = SomeSessions(),
        Forgotten = Number(),
        State = Table(),
        Unknown = Unknown(),
    };

    public TableState Table() =>
        new() { Version = Version(), Rows = TableState.Empty.Rows.SetItems(Some(() => KeyValuePair.Create(Text(), Row()))), Unknown = Unknown() };

    public TableChange TableChange() => Random.Next(5) switch
    {
        0 => new InsertRow(Version(), Text(), Bytes(), Flag(), Small()),
        1 => new UpdateRow(Version(), Text(), Number(), Bytes(), Flag()),
        2 => new RemoveRows(Some(() => (Text(), Number()))),
        3 => new ClearTable(),
        _ => new RestoreTable(Version(), Some(() => (Text(), Row()))) { Unknown = Unknown() },
    };

    public TableResult TableResult() => new((TableOutcome)Random.Next(7), Version());

    public CoordinationChange Operation() => (Random.Next(11) switch
    {
        0 => (CoordinationChange)new OpenLease(Instance(), TimeSpan.FromSeconds(Random.Next(330)), Text(), Flag()),
        1 => new RenewLease(Number(), Number()),
        2 => new CloseLease(Number()),
        3 => new SetWatching(Number(), Flag()),
        4 => new RequestLock(Number(), Number(), Text(), new LockSharing(Small(), Flag()), Flag()),
        5 => new ReleaseLock(Number(), Number(), Flag() ? Node() : default),
        6 => new AdvanceTime(Some(Number), Time(), Flag()),
        7 => new RestoreState(Coordination()),
        _ => new WriteStore(Some(() => new StoreCondition((StoreConditionKind)(1 + Random.Next(4)), Key(), (long)Bits())), Some(Edit)),
    }) with
    { Floor = Number() / 2 };

    public CoordinationResult Result() =>
        new((CoordinationOutcome)Random.Next(8), Number(), (long)Bits()) { HeldLocks = Some(() => new LockGrant(Number(), Number(), Number())) };

    public CoordinationEvent Event() => new(Number(), Number(), Number(), (long)Bits());

    public CoordinationState Coordination()
    {
        var leases = LockTable.Empty.Leases.SetItems(
            Some(() => KeyValuePair.Create(Number(), new NodeLease(Instance(), Time(), Text()) { Watches = Flag(), Unknown = Unknown() }), atLeast: 1));
        var locks = LockTable.Empty.Locks.SetItems(
            Some(() => KeyValuePair.Create(Text(), new LockState(Small()) { Holders = Requests(1), Waiting = Requests(0), Unknown = Unknown() })));
        var entries = Some(Entry, atLeast: 1);
        var changes = Some(() => Flag() ? entries[Random.Next(entries.Length)] : Maybe(Entry))
            .Select(entry => new StoredChange(Number(), entry?.Key ?? Key(), entry) { Unknown = Unknown() });
        var distinct =
            ImmutableSortedSet.Create<StoredEntry>(Comparer<StoredEntry>.Create(static (a, b) => string.CompareOrdinal(a.Key, b.Key))).Union(entries);
        return new CoordinationState
        {
            Version = Number(),
            Clock = Time(),
            Pause = Time(),
            LongestLease = Time(),
            Locks = new LockTable { Leases = leases, Locks = locks },
            Store = StoreEntries.Empty.Load([.. distinct.Select(static entry => new EntryEdit(entry.Key, entry))])! with
            {
                Log = new ChangeLog(Number(), [.. changes], 0),
            },
            Unknown = Unknown(),
        };

        ImmutableSortedDictionary<long, LockRequest> Requests(int atLeast) => ImmutableSortedDictionary<long, LockRequest>.Empty.SetItems(Some(
            () => KeyValuePair.Create(
                Number(),
                new LockRequest(leases.Keys.ElementAt(Random.Next(leases.Count)), Random.Next(1000), Flag()) { Unknown = Unknown() }),
            atLeast));
    }

    private StoredEntry Entry() => new(Key(), (PayloadKind)Small(), Bytes(), Number()) { Expires = Time(), BoundTo = Number(), Unknown = Unknown() };

    private StoreEdit Edit() => Random.Next(3) switch
    {
        0 => new SetEntry(Key(), (PayloadKind)Small(), Bytes(), Time(), Number()),
        1 => new DeleteEntry(Key()),
        _ => new AddToEntry(Key(), (long)Bits()),
    };

    private StoredRow Row() => new(Bytes(), Number(), Flag()) { Unknown = Unknown() };

    private TableVersion Version() => new(Small(), Number());

    private Sessions SomeSessions() => Some(Instance).Aggregate(Sessions.None, (all, id) =>
        all.With(id, new Session(Bits(), Some(() => new SessionResult(Bits(), Bytes())), Unknown())));

    private ValueDelta Delta() => new(Position(), Some(Batch), Maybe(Value), Position());

    private Change Change() => new(new ChangeId(Instance(), Bits() | 1), Bits(), Bytes());

    private Configuration Voters() => Configuration.Of(Number(), Some(Acceptor, atLeast: 1));

    private HistoryId HistoryId() => new(Random.NextGuid(), Id(), Small());

    private RegisterId Register() => new(Id(), Number());

    private Position Position() => new(Number(), new Bits128(Bits(), Bits()));

    private Ballot Ballot() => new(Bits(), Instance());

    private AcceptorId Acceptor() => new(Node(), Id());

    private NodeInstance Instance() => new(Node(), Bits());

    private NodeId Node() => NodeId.Read([(byte)(1 + Random.Next(5)), .. new byte[14], (byte)Random.Next(2)]);

    private Guid Id() => Random.Next(3) == 0 ? Guid.Empty : Random.NextGuid();

    private bool Flag() => Random.Next(2) == 0;

    private int Small() => Random.Next(4) == 0 ? 0 : Random.Next(200);

    private ulong Bits() => Random.Next(4) == 0 ? 0 : Random.NextUInt64() >> Random.Next(64);

    private long Number() => (long)(Bits() >> 2);

    private TimeSpan Time() => new(Number());

    private string Text() => Random.Next(5) == 0 ? "" : Key();

    private string Key() => new([.. Enumerable.Range(0, 1 + Random.Next(6)).Select(_ => "aZ/é中"[Random.Next(5)])]);

    private ReadOnlyMemory<byte> Bytes() => Enumerable.Range(0, Random.Next(3) == 0 ? 0 : Random.Next(150)).Select(_ => (byte)Random.Next(256)).ToArray();

    /// <summary>Nothing, or field 30 with a number and field 31 with a byte.</summary>
    private ReadOnlyMemory<byte> Unknown() => Flag() ? default : new byte[] { 0xf0, 1, (byte)Random.Next(128), 0xfa, 1, 1, (byte)Random.Next(256) };

    private T? Maybe<T>(Func<T> create)
        where T : class => Flag() ? create() : null;

    private ImmutableArray<T> Some<T>(Func<T> create, int atLeast = 0) => [.. Enumerable.Range(0, atLeast + Random.Next(3)).Select(_ => create())];
}
