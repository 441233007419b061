namespace Gossip.Paxos;

/// <summary>
/// A Paxos acceptor of one register (Lamport 2001; Rystsov 2018, "CASPaxos"). It votes in one epoch at a time. An epoch is the period in which one list of
/// voters applies, and epoch 0 is the bootstrap, which creates the register. The acceptor's state is kept in its storage, on disk or in memory.
/// </summary>
/// <remarks>
/// Pure (no I/O or clocks): a request produces a reply, and a record if the state changed. The caller must make the record durable before it sends that reply
/// or any later one (see <see cref="DurableReply"/>).
/// </remarks>
internal sealed class Acceptor(AcceptorId self)
{
    private readonly BatchHistory _history = new();
    private Guid _bootstrapList;
    private AcceptorId _bootstrapVoterId;

    public AcceptorId Self { get; } = self;

    /// <summary>The last accepted value. Null if the acceptor is not in any epoch.</summary>
    public RegisterValue? Value { get; private set; }

    /// <summary>The ballot in which <see cref="Value"/> was accepted. None for the first value of an epoch.</summary>
    public Ballot AcceptedBallot { get; private set; }

    /// <summary>The highest promised ballot. The acceptor rejects all lower ballots.</summary>
    public Ballot PromisedBallot { get; private set; }

    /// <summary>
    /// The acceptor's last value in a register that lost its majority. The acceptor has left that register, either to vote for a successor (a replacement
    /// register), or because its node switched to one.
    /// </summary>
    public RegisterValue? PreviousValue { get; private set; }

    /// <summary>The ballot in which <see cref="PreviousValue"/> was accepted.</summary>
    public Ballot PreviousBallot { get; private set; }

    /// <summary>
    /// The register that the acceptor's node last used without voting in it. Null if there is none, or if the acceptor has entered an epoch since.
    /// </summary>
    public LeaveRecord? FollowedRegister { get; private set; }

    /// <summary>
    /// The value that a proposer sent in advance, before this acceptor becomes a voter. It is kept only in memory, because it can be sent again.
    /// </summary>
    public RegisterValue? Staged { get; private set; }

    /// <summary>The ballot in which <see cref="Staged"/> was chosen.</summary>
    public Ballot StagedBallot { get; private set; }

    /// <summary>The register and epoch that the acceptor is in, whether or not it votes there.</summary>
    public RegisterId Register => Value?.GetRegisterId(_bootstrapList) ?? default;

    /// <summary>Whether the durable state names a register that exists or has existed.</summary>
    public bool KnowsRegister => !CreateCheckpoint().HistoryId.IsNone;

    /// <summary>
    /// The identity of the acceptor in its epoch. During the bootstrap, the acceptor is identified by its slot in the list of bootstrap nodes, not by its
    /// replica id.
    /// </summary>
    public AcceptorId VoterId => Value?.Configuration.Epoch == 0 ? _bootstrapVoterId : Self;

    /// <summary>Whether the acceptor votes in its epoch. False when it only knows an epoch in which it is not a voter.</summary>
    public bool IsVoter => Value is not null && (MatchesAnyVoter || Value.Configuration.Contains(VoterId));

    /// <summary>
    /// Whether the acceptor answers for any slot in the bootstrap list. That is the case if only the number of bootstrap nodes is configured. Each proposer
    /// then assigns this acceptor a slot itself.
    /// </summary>
    private bool MatchesAnyVoter => Value?.Configuration.Epoch == 0 && _bootstrapVoterId == Self;

    /// <summary>Restores the acceptor from the records in its log.</summary>
    /// <exception cref="InvalidDataException">A record does not follow from the previous ones.</exception>
    public static Acceptor Restore(AcceptorId self, IEnumerable<AcceptorRecord> records)
    {
        var acceptor = new Acceptor(self);
        foreach (var record in records)
        {
            acceptor.Apply(record);
        }

        return acceptor;
    }

    /// <summary>
    /// Takes a slot in a list of bootstrap nodes. An acceptor that leaves a lost register for this never returns to that register.
    /// </summary>
    /// <remarks>
    /// A slot is not tied to a replica id. The caller must therefore not let a node that has lost its storage take the slot again, because the node may have
    /// voted already.
    /// </remarks>
    /// <param name="bootstrapList">The identity of the list.</param>
    /// <param name="voter">
    /// The slot in the list, or <see cref="Self"/> if the acceptor answers for any slot. Each proposer then uses only one slot for this acceptor.
    /// </param>
    /// <param name="value">The empty register of that list.</param>
    /// <param name="lost">The register that this node considers lost. None for a first register.</param>
    /// <returns>The record to make durable. Null if the acceptor is committed to another register or list, or already has a slot in this list.</returns>
    public AcceptorRecord? Bind(Guid bootstrapList, AcceptorId voter, RegisterValue value, HistoryId lost = default)
    {
        var mayBind = Value is null || (_bootstrapList != bootstrapList && MayLeaveForBootstrap(Value, lost));
        return mayBind ? Record(new BindRecord(bootstrapList, voter, value)) : null;
    }

    /// <summary>
    /// Leaves the acceptor's register, because its node has switched to a successor. The acceptor never votes in the old register again, even after a
    /// restart, because that register lacks the successor's decisions.
    /// </summary>
    /// <returns>The record to make durable, or null when there is no register to leave.</returns>
    public AcceptorRecord? Leave(HistoryId historyId, Configuration configuration)
    {
        var isSameRegister = Value?.HistoryId.Incarnation == historyId.Incarnation || FollowedRegister?.HistoryId.Incarnation == historyId.Incarnation;
        return isSameRegister || (Value is null && FollowedRegister is null) ? null : Record(new LeaveRecord(historyId, configuration));
    }

    /// <summary>
    /// Records which register the node uses, if the acceptor holds no value of any register. If the node restarts before the voters do, this record keeps it
    /// from creating another register.
    /// </summary>
    /// <returns>The record to make durable, or null when nothing changed.</returns>
    public AcceptorRecord? Join(HistoryId historyId, Configuration configuration)
    {
        var hasValue = Value is { Configuration.Epoch: > 0 } || PreviousValue is not null;
        var isRecorded = FollowedRegister?.HistoryId.Incarnation == historyId.Incarnation && FollowedRegister.Configuration.Epoch >= configuration.Epoch;
        return hasValue || isRecorded ? null : Record(new LeaveRecord(historyId, configuration));
    }

    /// <summary>Stores a voter's value of an epoch in which this acceptor does not vote. See <see cref="StandbyReplica"/>.</summary>
    /// <returns>The record to make durable. Null if the delta does not lead to a later value of that epoch.</returns>
    public AcceptorRecord? Copy(RegisterId register, Ballot ballot, ValueDelta delta)
    {
        if (delta.ApplyTo(Value) is not { } value || value.GetRegisterId(default) != register)
        {
            return null;
        }

        if (value.Configuration.Contains(Self) || !IsSameOrLater(value))
        {
            return null;
        }

        if (Register != register)
        {
            return Record(new InstallRecord(ballot, value));
        }

        var isLater = value.Position != Value!.Position && (ballot, value.Position.Revision).CompareTo((AcceptedBallot, Value.Position.Revision)) > 0;
        return isLater ? Record(new AcceptRecord(ballot, ballot, delta) { Value = value }) : null;
    }

    /// <summary>Handles a request.</summary>
    /// <returns>The record to make durable before the reply is sent, or null when nothing changed.</returns>
    public AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
    {
        var record = Decide(request, out reply);
        reply =
            reply with { From = reply is Promise or Accepted or Rejected or MissingBaseReply or QueryReply ? VoterIdFor(request) : Self, Tag = request.Tag };
        return record;
    }

    /// <summary>Drops the value of a change of the voters that did not happen.</summary>
    public void DropStaged()
    {
        Staged = null;
        StagedBallot = Ballot.None;
    }

    /// <summary>Creates one record with the whole durable state.</summary>
    public CheckpointRecord CreateCheckpoint() =>
        new(_bootstrapList, _bootstrapVoterId, AcceptedBallot, PromisedBallot, Value, PreviousValue, PreviousBallot, FollowedRegister);

    /// <summary>Applies a record to the in-memory state. Called when the record is created, and again when it is replayed after a restart.</summary>
    public void Apply(AcceptorRecord record)
    {
        switch (record)
        {
            case PromiseRecord promise:
                PromisedBallot = promise.Ballot;
                break;
            case AcceptRecord accept:
                var value = accept.Value ?? accept.Delta.ApplyTo(Value)
                    ?? throw new InvalidDataException("A record in the acceptor's log does not apply to the value before it.");
                SetValue(value, accept.Ballot);
                PromisedBallot = accept.NextBallot > accept.Ballot ? accept.NextBallot : accept.Ballot;
                _history.Add(accept.Delta, value.State);
                break;
            case InstallRecord install:
                SetValue(install.Value, install.Accepted);
                PromisedBallot = install.Accepted;
                Staged = null;
                PreviousValue = null;
                PreviousBallot = Ballot.None;
                FollowedRegister = null;
                break;
            case LeaveRecord leave:
                ApplyLeave(leave);
                break;
            case BindRecord bind:
                ApplyBind(bind);
                break;
            case CheckpointRecord checkpoint:
                _bootstrapList = checkpoint.BootstrapList;
                _bootstrapVoterId = checkpoint.VoterId;
                Value = checkpoint.Value;
                AcceptedBallot = checkpoint.Accepted;
                PromisedBallot = checkpoint.Promised;
                PreviousValue = checkpoint.PreviousValue;
                PreviousBallot = checkpoint.PreviousBallot;
                FollowedRegister = checkpoint.FollowedRegister;
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(record), record, "Unknown type of acceptor record.");
        }
    }

    private AcceptorRecord? Decide(AcceptorRequest request, out AcceptorReply reply)
    {
        switch (request)
        {
            case InstallRequest install when install.To == Self:
                return OnInstall(install, out reply);
            case StageRequest stage when stage.To == Self && (stage.Value.HistoryId.IsNone || IsSameOrLater(stage.Value)):
                Staged = stage.Value;
                StagedBallot = stage.Chosen;
                reply = new StageReply(stage.Value.Position);
                return null;
        }

        if (Value is null || !MayVoteOn(request))
        {
            reply = CreateMovedOrAbsent(request);
            return null;
        }

        switch (request)
        {
            case Prepare prepare:
                return OnPrepare(prepare, Value, out reply);
            case Accept accept:
                return OnAccept(accept, Value, out reply);
            case Query query:
                reply = new QueryReply(AcceptedBallot, Value.Position, query.WantsDelta ? _history.Since(query.Known, Value) : null);
                return null;
            default:
                reply = CreateMovedOrAbsent(request); // stage and install requests must name a replica, not a slot in the bootstrap list
                return null;
        }
    }

    private bool MayVoteOn(AcceptorRequest request) => request.Register == Register && request.To == VoterIdFor(request) && IsVoter;

    private AcceptorId VoterIdFor(AcceptorRequest request) => MatchesAnyVoter && Value!.Configuration.Contains(request.To) ? request.To : VoterId;

    /// <summary>Phase 1 of Paxos: promises the ballot and reports the accepted value, unless a higher ballot was promised.</summary>
    private PromiseRecord? OnPrepare(Prepare prepare, RegisterValue held, out AcceptorReply reply)
    {
        if (prepare.Ballot < PromisedBallot)
        {
            reply = new Rejected(prepare.Ballot, PromisedBallot);
            return null;
        }

        reply = new Promise(prepare.Ballot, AcceptedBallot, _history.Since(prepare.Known, held));
        return prepare.Ballot > PromisedBallot ? Record(new PromiseRecord(prepare.Ballot)) : null;
    }

    /// <summary>Phase 2 of Paxos: accepts the value, unless a higher ballot was promised.</summary>
    private AcceptRecord? OnAccept(Accept accept, RegisterValue held, out AcceptorReply reply)
    {
        if (accept.Ballot == AcceptedBallot && accept.Delta.After == held.Position)
        {
            reply = new Accepted(accept.Ballot); // a duplicate request: the first reply may have been lost
            return null;
        }

        if (accept.Ballot < PromisedBallot)
        {
            reply = new Rejected(accept.Ballot, PromisedBallot);
            return null;
        }

        if (accept.Delta.ApplyTo(held) is not { } value || !value.Configuration.Equals(held.Configuration))
        {
            // Ask for the batches since the held value. If this request already had those batches and they did not produce the new value, ask for the whole
            // value.
            reply = new MissingBaseReply(accept.Ballot, accept.Delta.Base == held.Position ? Position.None : held.Position);
            return null;
        }

        reply = new Accepted(accept.Ballot);
        return Record(new AcceptRecord(accept.Ballot, accept.NextBallot, accept.Delta) { Value = value });
    }

    private InstallRecord? OnInstall(InstallRequest install, out AcceptorReply reply)
    {
        var value = install.Value;
        var isValid = value.Configuration.Epoch != 0 && !value.HistoryId.IsNone && install.Register == value.GetRegisterId(default);
        if (!isValid || !IsSameOrLater(value))
        {
            reply = CreateMovedOrAbsent(install);
            return null;
        }

        reply = new InstallReply(install.Register);

        // A duplicate must not undo later votes.
        return install.Register == Register ? null : Record(new InstallRecord(install.Accepted, value));
    }

    /// <summary>Whether a value belongs to the same or a later epoch of this acceptor's register, or to a successor of that register.</summary>
    private bool IsSameOrLater(RegisterValue value)
    {
        var offered = value.HistoryId;
        if (Value is { Configuration.Epoch: > 0 } held)
        {
            return offered.Incarnation == held.HistoryId.Incarnation ? value.Configuration.Epoch >= held.Configuration.Epoch : offered.Succeeds(held.HistoryId);
        }

        // An acceptor never returns to a register that it has left, because it has forgotten the promises that it made there.
        if (offered.Incarnation == PreviousValue?.HistoryId.Incarnation)
        {
            return false;
        }

        // A bootstrap node abandons its own attempt if other nodes have created the register without it.
        return FollowedRegister is not { HistoryId: var followed } || offered.Incarnation == followed.Incarnation || offered.Succeeds(followed);
    }

    private AcceptorReply CreateMovedOrAbsent(AcceptorRequest request)
    {
        var isForOwnBootstrap = request.Register.Id == _bootstrapList;
        var isForEarlierEpoch = request.Register.Id == Register.Id && request.Register.Epoch < Register.Epoch;
        var isEpochOver = Register.Epoch > 0 && (isForOwnBootstrap || isForEarlierEpoch);
        return isEpochOver
            ? new EpochEndedReply(Register, Value!.Configuration)
            : new NoAcceptorReply(request.To, Register, Value?.Configuration);
    }

    /// <summary>Whether the acceptor may give up what it holds, in order to vote in another list of bootstrap nodes.</summary>
    private bool MayLeaveForBootstrap(RegisterValue held, HistoryId lost)
    {
        var createsSuccessor = !lost.IsNone;
        if (held.Configuration.Epoch == 0)
        {
            return createsSuccessor || PromisedBallot == Ballot.None;
        }

        var holdsLostOrOlder = held.HistoryId.Incarnation == lost.Incarnation || held.HistoryId.Ordinal < lost.Ordinal;
        return createsSuccessor && holdsLostOrOlder;
    }

    private void ApplyLeave(LeaveRecord leave)
    {
        FollowedRegister = leave;

        // A vote in epoch 0 is kept, because the node that completes the successor may still request it.
        if (Value?.Configuration.Epoch > 0)
        {
            PreviousValue = Value;
            PreviousBallot = AcceptedBallot;
            Value = null;
            AcceptedBallot = Ballot.None;
            PromisedBallot = Ballot.None;
        }
    }

    private void ApplyBind(BindRecord bind)
    {
        _bootstrapList = bind.BootstrapList;
        _bootstrapVoterId = bind.VoterId;
        if (Value?.Configuration.Epoch > 0)
        {
            PreviousValue = Value;
            PreviousBallot = AcceptedBallot;
        }

        // A promise made for the previous list is kept. Without a promise, the acceptor could switch lists again and return to the previous one.
        var wasInBootstrap = Value?.Configuration.Epoch == 0;
        if (!wasInBootstrap)
        {
            PromisedBallot = Ballot.None;
        }

        SetValue(bind.Value, Ballot.None);
    }

    private T Record<T>(T record)
        where T : AcceptorRecord
    {
        Apply(record);
        return record;
    }

    private void SetValue(RegisterValue value, Ballot accepted)
    {
        Value = value;
        AcceptedBallot = accepted;
    }
}
