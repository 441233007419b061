namespace Gossip.Agreement;

/// <summary>
/// A Paxos acceptor of one register (Lamport 2001; Rystsov 2018, "CASPaxos"). It votes in one epoch at a time. An epoch is the period in which one list of
/// voters applies, and epoch 0 is the bootstrap, which creates the register. The acceptor's state is kept in its store, on disk or in memory.
/// </summary>
/// <remarks>
/// Pure (no I/O or clocks): a request produces a reply, and a record if the state changed. The caller must make the record durable before it sends that reply
/// or any later one.
/// </remarks>
internal sealed class Acceptor(AcceptorId self)
{
    private readonly History _history = new();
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

    /// <summary>Whether the store names a register that exists or has existed.</summary>
    public bool KnowsRegister => !CreateCheckpoint().HistoryId.IsNone;

    /// <summary>
    /// The identity of the acceptor in its epoch. During the bootstrap, the acceptor is identified by its slot in the list of bootstrap nodes, not by its
    /// store.
    /// </summary>
    public AcceptorId VoterId => Value?.Configuration.Epoch == 0 ? _bootstrapVoterId : Self;

    /// <summary>Whether the acceptor votes in its epoch. False when it only knows an epoch in which it is not a voter.</summary>
    public bool IsVoter => Value is not null && (MatchesAnyVoter || Value.Configuration.Contains(VoterId));

    /// <summary>
    /// Whether the acceptor answers for any slot in the bootstrap list. That is the case if only the number of bootstrap nodes is configured. Each proposer
    /// then assigns this acceptor a slot itself.
    /// </summary>
    private bool MatchesAnyVoter => Value?.Configuration.Epoch == 0 && _bootstrapVoterId == Self;

    /// <summary>Restores the acceptor from the records in its store.</summary>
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
    /// Takes a slot in a list of bootstrap nodes. A store that already belongs to a register can do so only if that register is lost and the list creates its
    /// successor. The store then never returns to the lost register. A store that has a slot in another list can switch to this list if it has made no
    /// promise there.
    /// </summary>
    /// <remarks>
    /// A slot is not tied to a store. The caller must therefore not let a node that has lost its store take the slot again, because the lost store may have
    /// voted.
    /// </remarks>
    /// <param name="bootstrapList">The identity of the list.</param>
    /// <param name="voter">
    /// The slot in the list, or <see cref="Self"/> if the acceptor answers for any slot. Each proposer then uses only one slot for this acceptor.
    /// </param>
    /// <param name="value">The empty register of that list.</param>
    /// <param name="lost">The register that this node considers lost. None for a first register.</param>
    /// <returns>The record to make durable. Null if the store is committed to another register or list, or already has a slot in this list.</returns>
    public AcceptorRecord? Bind(Guid bootstrapList, AcceptorId voter, RegisterValue value, HistoryId lost = default)
    {
        var mayLeave = Value is not null && _bootstrapList != bootstrapList
            && ((Value.Configuration.Epoch == 0 && PromisedBallot == Ballot.None)
                || (!lost.IsNone
                    && (Value.Configuration.Epoch == 0 || Value.HistoryId.Incarnation == lost.Incarnation || Value.HistoryId.Ordinal < lost.Ordinal)));
        return Value is null || mayLeave ? Record(new BindRecord(bootstrapList, voter, value)) : null;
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

    /// <summary>Stores a voter's value of an epoch in which this acceptor does not vote. See <see cref="Standby"/>.</summary>
    /// <returns>The record to make durable. Null if the delta does not lead to a later value of that epoch.</returns>
    public AcceptorRecord? Copy(RegisterId register, Ballot ballot, ValueDelta delta)
    {
        if (delta.ApplyTo(Value) is not { } value || value.GetRegisterId(default) != register || value.Configuration.Contains(Self) || !IsSameOrLater(value))
        {
            return null;
        }

        return Register != register ? Record(new InstallRecord(ballot, value))
            : value.Position != Value!.Position && (ballot, value.Position.Revision).CompareTo((AcceptedBallot, Value.Position.Revision)) > 0
                ? Record(new AcceptRecord(ballot, ballot, delta) { Value = value })
            : null;
    }

    /// <summary>Handles a request.</summary>
    /// <returns>The record to make durable before the reply is sent, or null when nothing changed.</returns>
    public AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
    {
        var record = Decide(request, out reply);
        reply = reply with { From = reply is Promise or Accepted or Rejected or NeedsBase or Report ? VoterIdFor(request) : Self, Tag = request.Tag };
        return record;
    }

    /// <summary>Drops the value of a change of the voters that did not happen.</summary>
    public void DropStaged() => (Staged, StagedBallot) = (null, Ballot.None);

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
                SetValue(
                    accept.Value ?? accept.Delta.ApplyTo(Value)
                        ?? throw new InvalidDataException("A record in the acceptor's log does not apply to the value before it."), accept.Ballot);
                PromisedBallot = accept.NextBallot > accept.Ballot ? accept.NextBallot : accept.Ballot;
                _history.Add(accept.Delta, Value!.State);
                break;
            case InstallRecord install:
                SetValue(install.Value, install.Accepted);
                PromisedBallot = install.Accepted;
                (Staged, PreviousValue, PreviousBallot, FollowedRegister) = (null, null, Ballot.None, null);
                break;
            case LeaveRecord leave:
                FollowedRegister = leave;
                if (Value?.Configuration.Epoch > 0) // a vote in epoch 0 is kept: the node that completes the successor may still request it
                {
                    (PreviousValue, PreviousBallot) = (Value, AcceptedBallot);
                    (Value, AcceptedBallot, PromisedBallot) = (null, Ballot.None, Ballot.None);
                }

                break;
            case BindRecord bind:
                (_bootstrapList, _bootstrapVoterId) = (bind.BootstrapList, bind.VoterId);
                (PreviousValue, PreviousBallot) = Value?.Configuration.Epoch > 0 ? (Value, AcceptedBallot) : (PreviousValue, PreviousBallot);

                // Keep the promise made for the previous list. Without a promise, the store could switch lists again and return to the previous one.
                PromisedBallot = Value?.Configuration.Epoch == 0 ? PromisedBallot : Ballot.None;
                SetValue(bind.Value, Ballot.None);
                break;
            case CheckpointRecord checkpoint:
                (_bootstrapList, _bootstrapVoterId) = (checkpoint.BootstrapList, checkpoint.VoterId);
                (Value, AcceptedBallot, PromisedBallot) = (checkpoint.Value, checkpoint.Accepted, checkpoint.Promised);
                (PreviousValue, PreviousBallot, FollowedRegister) = (checkpoint.PreviousValue, checkpoint.PreviousBallot, checkpoint.FollowedRegister);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(record), record, "Unknown type of acceptor record.");
        }
    }

    private AcceptorRecord? Decide(AcceptorRequest request, out AcceptorReply reply)
    {
        switch (request)
        {
            case Install install when install.To == Self:
                return OnInstall(install, out reply);
            case Stage stage when stage.To == Self && (stage.Value.HistoryId.IsNone || IsSameOrLater(stage.Value)):
                (Staged, StagedBallot) = (stage.Value, stage.Chosen);
                reply = new Staged(stage.Value.Position);
                return null;
        }

        if (Value is null || request.Register != Register || request.To != VoterIdFor(request) || !IsVoter)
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
                reply = new Report(AcceptedBallot, Value.Position, query.WantsDelta ? _history.Since(query.Known, Value) : null);
                return null;
            default:
                reply = CreateMovedOrAbsent(request); // stage and install requests must name a store, not a slot in the bootstrap list
                return null;
        }
    }

    private AcceptorId VoterIdFor(AcceptorRequest request) => MatchesAnyVoter && Value!.Configuration.Contains(request.To) ? request.To : VoterId;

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
            reply = new NeedsBase(accept.Ballot, accept.Delta.Base == held.Position ? Position.None : held.Position);
            return null;
        }

        reply = new Accepted(accept.Ballot);
        return Record(new AcceptRecord(accept.Ballot, accept.NextBallot, accept.Delta) { Value = value });
    }

    private InstallRecord? OnInstall(Install install, out AcceptorReply reply)
    {
        var target = install.Value.Configuration;
        if (target.Epoch == 0 || install.Value.HistoryId.IsNone || install.Register != install.Value.GetRegisterId(default) || !IsSameOrLater(install.Value))
        {
            reply = CreateMovedOrAbsent(install);
            return null;
        }

        reply = new Installed(install.Register);

        // A duplicate must not undo later votes.
        return install.Register == Register ? null : Record(new InstallRecord(install.Accepted, install.Value));
    }

    /// <summary>Whether a value belongs to the same or a later epoch of this acceptor's register, or to a successor of that register.</summary>
    private bool IsSameOrLater(RegisterValue value)
    {
        if (Value is not { Configuration.Epoch: > 0 })
        {
            // A bootstrap node abandons its own attempt if other nodes have created the register without it. An acceptor never returns to a register that it
            // has left, because it has forgotten the promises that it made there.
            return value.HistoryId.Incarnation != PreviousValue?.HistoryId.Incarnation
                && (FollowedRegister is not { HistoryId: var followed }
                    || value.HistoryId.Incarnation == followed.Incarnation || value.HistoryId.Succeeds(followed));
        }

        return value.HistoryId.Incarnation == Value.HistoryId.Incarnation
            ? value.Configuration.Epoch >= Value.Configuration.Epoch
            : value.HistoryId.Succeeds(Value.HistoryId);
    }

    private AcceptorReply CreateMovedOrAbsent(AcceptorRequest request)
    {
        var isEpochOver = Value is not null
            && Register.Epoch > 0
            && (request.Register.Id == _bootstrapList || (request.Register.Id == Register.Id && request.Register.Epoch < Register.Epoch));
        return isEpochOver
            ? new Moved(Register, Value!.Configuration)
            : new Absent(request.To, Register, Value?.Configuration);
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
