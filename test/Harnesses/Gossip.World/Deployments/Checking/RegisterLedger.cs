using System.Globalization;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.PaxosHost;

namespace Gossip.World;

/// <summary>
/// Knows which registers have existed, and where their copies are. Only this class looks inside the nodes, and only to decide which promises apply: a write
/// may be lost with its copies, and a node that no member reaches may create a table.
/// </summary>
internal sealed class RegisterLedger
{
    /// <summary>How long a node must have been running and reachable before the others have to count with it.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    /// <summary>How long the voters get to notice a node that can vote again.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(15);

    private readonly NodeWorld _world;
    private readonly Faults _faults;
    private readonly PlatformList _list;
    private readonly List<Replica> _replicas = [];
    private readonly Dictionary<Guid, RegisterRecord> _registers = [];
    private readonly Dictionary<(object Medium, Guid Register), RegisterValue> _copies = [];
    private readonly List<(TimeSpan At, RegisterValue Copy)> _copiesAtStops = [];
    private readonly HashSet<AcceptorId> _onDisks = [];
    private readonly HashSet<AcceptorId> _inMemory = [];
    private int _minVoters;

    public RegisterLedger(NodeWorld world, Faults faults, PlatformList list)
    {
        (_world, _faults, _list) = (world, faults, list);
        world.Happened += Observe;
    }

    /// <summary>Whether a register was created out of reach of an earlier one, so that the cluster may have two.</summary>
    public bool MayBeSplit { get; private set; }

    /// <summary>Whether the running nodes lack a majority of the stores of a register that has no successor.</summary>
    public bool LacksMajority => _registers.Values.Any(register => register is { HasSuccessor: false, IsExtinct: false } && !HasMajority(register));

    public bool HasSuccessor => _registers.Values.Any(static register => register.HasSuccessor);

    /// <summary>The processes that run on after the platform has deleted them. No seed leads a new node to them.</summary>
    public HashSet<NodeProcess> Deleted { get; } = [];

    /// <summary>Whether all nodes have ended once. Their replacements are no cluster until they have met.</summary>
    public bool HasBegunAnew => _registers.Values.Any(static register => register.IsExtinct);

    /// <summary>Whether a node created a table behind a cut, with a list so late that it lacked all nodes that had one. The manual names this limit.</summary>
    public bool HasBlindFounder { get; private set; }

    public bool HasDamagedTable { get; private set; }

    /// <summary>Whether all members have directories, and no operator recovers the cluster. No register may then replace another.</summary>
    public bool IsProtected { get; set; }

    /// <summary>Whether an operator has begun to repair the cluster.</summary>
    public bool HasOperator { get; private set; }

    public RegisterRecord this[Guid incarnation] => _registers[incarnation];

    public void Add(NodeProcess process) => _replicas.AddRange(new Replica(process, isTable: true), new Replica(process, isTable: false));

    public void OnDamaged(SimulatedDisk disk, bool isTable)
    {
        HasDamagedTable |= isTable;
        foreach (var register in _registers.Values.Where(register => register.IsTable == isTable))
        {
            _copies.Remove((disk, register.HistoryId.Incarnation));
        }
    }

    public void OnOperator()
    {
        HasOperator = true;
        IsProtected = false;
        _minVoters = 0;
    }

    /// <summary>Demands that no register gets fewer voters until an operator acts. A lost majority is then always one of that many voters.</summary>
    public void KeepVoters(int minimum) => _minVoters = minimum;

    public void Observe()
    {
        foreach (var stopped in _replicas.Where(
            static replica => replica is { Copy: not null, Process: { Disk: null, HasCrashed: false, Ended.IsCompleted: true } }))
        {
            _copiesAtStops.Add((_world.Time.Now, stopped.Copy!));
        }

        _replicas.RemoveAll(static replica => replica.Process.HasCrashed || replica.Process.Ended.IsCompleted);
        foreach (var replica in _replicas)
        {
            if (replica.Engine is not { HistoryId.IsNone: false, Configuration: { } voters } engine)
            {
                continue;
            }

            if (!ReferenceEquals(voters, replica.Voters))
            {
                (replica.Process.Disk is null ? _inMemory : _onDisks).Add(engine.Acceptor.Self);
                (replica.Voters, replica.KnownSince) = (voters, replica.KnownSince ?? _world.Time.Now);
                var register = _registers.GetValueOrDefault(engine.HistoryId.Incarnation) ?? OnCreated(replica, engine.HistoryId, voters);
                OnVoters(register, voters);
            }

            if (engine.Acceptor.Value is { } copy && !ReferenceEquals(copy, replica.Copy) && replica.Process.Disk?.IsWriting != true)
            {
                _copies[(replica.Medium, copy.HistoryId.Incarnation)] = replica.Copy = copy;
            }
        }
    }

    private void OnVoters(RegisterRecord register, Configuration voters)
    {
        if (voters.Epoch <= register.Voters.Epoch)
        {
            return;
        }

        if (voters.Acceptors.Length < Math.Min(_minVoters, register.Voters.Acceptors.Length))
        {
            throw new ViolationException("min-voters", $"the voters shrink from {register.Voters} to {voters}");
        }

        if (register.Voters.Acceptors.Any(_onDisks.Contains) && voters.Acceptors.Except(register.Voters.Acceptors).Any(_inMemory.Contains))
        {
            throw new ViolationException("two-disks", $"a vote moves from a disk into memory, from {register.Voters} to {voters}");
        }

        if (register.IsTable && voters.Acceptors.Length == 1 && !HasOperator && !_world.Network.IsLaptop && CountSettledDisks() >= 2)
        {
            throw new ViolationException("two-disks", $"the voters shrink to {voters}, although two nodes with directories run");
        }

        register.ChangeVoters(voters, _world.Time.Now);
    }

    /// <summary>Counts the processes that have long been able to vote on a disk. Faults may have hidden any of them from the coordinator.</summary>
    private int CountSettledDisks()
    {
        var since = _world.Time.Now - Settling;
        return _faults.CountSince(since, FaultKinds.Separating) > 0 ? 0 : _replicas.Count(
            replica => replica is { IsTable: true, Process: { IsRunning: true, Disk: not null }, Engine.Announcement.OffersVote: true }
                && replica.KnownSince < since);
    }

    /// <summary>Finds a running process that may vote on a disk, and that a node has had time to hear of.</summary>
    private NodeProcess? FindDiskKnownTo(Replica replica) => _world.Processes.Find(
        process => process is { IsRunning: true, Disk: not null, Node.Options.Table.Votes: true }
            && (process == replica.Process
                || (process.RunningSince < _world.Time.Now - Margin && replica.Process.Node.View.Find(process.Node.Id) is not null)));

    private bool HasMajority(RegisterRecord register) => register.Voters.Majority <= _replicas.Count(
        replica => replica.IsTable == register.IsTable && replica.Engine is { } engine && register.Voters.Contains(engine.Acceptor.Self));

    /// <summary>Whether a running node has a register or a later one. One that ended with the only process that knew it is no rival.</summary>
    private bool IsStillKnown(RegisterRecord register) => _replicas.Exists(replica => replica.IsTable == register.IsTable
        && replica.Engine?.HistoryId is { } known && known.Ordinal >= register.HistoryId.Ordinal && _registers.ContainsKey(known.Incarnation));

    private RegisterRecord OnCreated(Replica creator, HistoryId historyId, Configuration voters)
    {
        if (IsProtected)
        {
            throw new ViolationException("never", $"{creator.Process} has a new {creator.Kind} without an operator, although all members have directories");
        }

        var mayBeginAnew = _world.Network.IsLaptop || creator.Process.Node.Options.Table!.Founding == TableFounding.Seeds;
        var needsOperator = historyId.Ordinal > 0 || (creator.IsTable && _registers.Count > 0 && !mayBeginAnew);
        if (needsOperator && !HasOperator && FindDiskKnownTo(creator) is { } disk)
        {
            throw new ViolationException("never", $"{creator.Process} has a new {creator.Kind} without an operator, although {disk} has a directory");
        }

        var (now, parent) = (_world.Time.Now, _registers.GetValueOrDefault(historyId.Parent));
        var since = (parent is null ? creator.Process.StartedAt : now) - Margin;
        var isSeparated = _faults.CountSince(since, FaultKinds.Separating) > 0;
        var near = _replicas.FindAll(
            other => !isSeparated && other.IsTable == creator.IsTable && other.Process is { IsRunning: true, Node.Options.Client: false });
        var register = new RegisterRecord(creator.IsTable, voters) { HistoryId = historyId, CreatedAt = now, IsOfOperator = HasOperator };
        var predecessors = _registers.Values.Where(other => parent is null || other == parent);
        register.EarlierCounter = predecessors.Select(static other => Math.Max(other.Counter, other.EarlierCounter)).DefaultIfEmpty().Max();
        if (parent is not null)
        {
            var members = near.Where(other => other.Process.RunningSince < since && creator.Process.Node.View.Find(other.Process.Node.Id)?.IsPresent == true);
            var best = FindBestCounter(historyId.Parent, [.. members]);
            var isRival = parent.HasSuccessor || (isSeparated && HasMajority(parent));
            if (_registers.Values.FirstOrDefault(other => other.HistoryId.Parent == historyId.Parent) is { } sibling && IsStillKnown(sibling)
                && _faults.CountSince(sibling.CreatedAt - Margin, FaultKinds.Separating) == 0)
            {
                throw new ViolationException("one-successor", $"{creator.Process} has a second successor, although nothing has separated the nodes");
            }

            register.Counter = Math.Min(parent.Counter, best);
            register.History = isRival ? register : parent.History;
            parent.HasSuccessor = true;
            AllowSplit(isRival, Excuse.RivalSuccessor);
        }
        else if (!MayBeSplit && near.Find(other => other.KnownSince < since && other != creator && !Deleted.Contains(other.Process)) is { } witness)
        {
            var knowing = near.FindAll(other => other.KnownSince < since && other != creator);
            if (knowing.TrueForAll(other => _list.HasHidden(creator.Process, other.Process)))
            {
                _world.Causes.Add(KnownLimit.RestartWithLateList);
            }

            throw new ViolationException("one-table", $"{creator.Process} has a new {creator.Kind}, while {witness.Process} has one and can reach it");
        }
        else if (creator.IsTable)
        {
            var knowing = _replicas.FindAll(other => other.KnownSince < now);
            var isBlind = isSeparated && knowing.Exists(other => !Deleted.Contains(other.Process))
                && knowing.TrueForAll(other => _list.HasOmitted(other.Process.Machine, creator.Process.Machine));
            HasBlindFounder |= isBlind;
            AllowSplit(isBlind, Excuse.LateListInPartition);
            var mayReturn = knowing.Count > 0 || _world.Processes.Exists(static process => process is { Disk: not null, IsEnding: true });
            AllowSplit(mayReturn && _registers.Count > 0, Excuse.SecondTable);
            _registers.Values.ToList().ForEach(old => old.IsExtinct |= !mayReturn);
        }

        return _registers[historyId.Incarnation] = register;
    }

    private void AllowSplit(bool maySplit, Excuse reason)
    {
        if (maySplit)
        {
            MayBeSplit = true;
            _world.Excuses.Add(HasOperator && reason == Excuse.SecondTable ? Excuse.RemedyLacksWrites : reason);
        }
    }

    /// <summary>
    /// Gets the counter in the latest copy of a register or else of its nearest ancestor. A pod that stopped cleanly must have handed its copy over.
    /// </summary>
    private long FindBestCounter(Guid incarnation, List<Replica> members)
    {
        var handedOver = _copiesAtStops.Where(stop => stop.Copy.HistoryId.Incarnation == incarnation
            && members.Exists(member => member.Process.RunningSince < stop.At - Margin && member.Process.Node.Options.SeedProviders is [ICompleteSeedProvider])
            && _faults.CountSince(stop.At, FaultKinds.Crash) + _faults.CountSince(stop.At - Margin, FaultKinds.Separating) == 0);
        var copies = members.Select(member => _copies.GetValueOrDefault((member.Medium, incarnation))).OfType<RegisterValue>()
            .Concat(handedOver.Select(static stop => stop.Copy)).ToList();
        return copies.Count > 0 ? copies.Max(ReadCounter)
            : _registers.GetValueOrDefault(incarnation)?.HistoryId is { Ordinal: > 0 } historyId ? FindBestCounter(historyId.Parent, members)
            : 0;
    }

    private static long ReadCounter(RegisterValue? copy) =>
        (copy?.State as CoordinationState)?.Find(StoreUsers.Key) is { } entry ? long.Parse(entry.Value.Span, CultureInfo.InvariantCulture) : 0;

    /// <summary>The part of one process in one kind of register.</summary>
    private sealed class Replica(NodeProcess process, bool isTable)
    {
        public NodeProcess Process => process;

        public bool IsTable => isTable;

        public string Kind => isTable ? "table" : "lock store";

        /// <summary>What keeps the copies: the disk, or else the process.</summary>
        public object Medium => (object?)process.Disk ?? process;

        public PaxosEngine? Engine => Host?.Engine;

        public Configuration? Voters { get; set; }

        public RegisterValue? Copy { get; set; }

        public TimeSpan? KnownSince { get; set; }

        private RegisterHost? Host => isTable ? process.Node.TableOrNull?.Agreement : process.Node.CoordinationOrNull?.Host?.Register;
    }
}
