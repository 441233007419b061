namespace Gossip.Agreement;

/// <summary>
/// One acceptor of a register (Lamport 2001; Rystsov 2018, "CASPaxos"). Pure: a request results in a reply and a record. The caller must make the
/// record durable before it sends that reply or any later one.
/// </summary>
internal sealed class Acceptor(AcceptorId self)
{
    private readonly History _history = new();
    private Guid _bootstrapList;
    private AcceptorId _bootstrapVoterId;

    public AcceptorId Self { get; } = self;

    /// <summary>The last accepted value. Null before the acceptor was installed.</summary>
    public RegisterValue? Value { get; private set; }

    /// <summary>The ballot of that value. None for the value with which the epoch started.</summary>
    public Ballot AcceptedBallot { get; private set; }

    /// <summary>The acceptor accepts nothing below this ballot.</summary>
    public Ballot PromisedBallot { get; private set; }

    /// <summary>
    /// The acceptor's last value in a lost register. It gave that register up to vote for a successor, or because its node follows a successor without
    /// voting.
    /// </summary>
    public RegisterValue? Before { get; private set; }

    /// <summary>The ballot in which that value was accepted.</summary>
    public Ballot BeforeBallot { get; private set; }

    /// <summary>The register that the acceptor's node followed last without voting there. Null when it votes, or never followed one.</summary>
    public LeaveRecord? Followed { get; private set; }

    /// <summary>
    /// The value that a proposer sent in advance, before this acceptor becomes a voter. It is not durable, because it can be requested again.
    /// </summary>
    public RegisterValue? Staged { get; private set; }

    /// <summary>The ballot in which that value was chosen.</summary>
    public Ballot StagedBallot { get; private set; }

    /// <summary>The epoch of the acceptor, or the last one that it saw.</summary>
    public RegisterId Register => Value?.Id(_bootstrapList) ?? default;

    /// <summary>
    /// The identity of the acceptor in its epoch. During the bootstrap, it is the position in the list, not the store.
    /// </summary>
    public AcceptorId VoterId => Value?.Configuration.Epoch == 0 ? _bootstrapVoterId : Self;

    /// <summary>Whether the acceptor votes in its epoch. False when it only knows an epoch in which it is not a voter.</summary>
    public bool IsVoter => Value is not null && (MatchesAnyVoter || Value.Configuration.Contains(VoterId));

    /// <summary>
    /// Whether the acceptor answers for any place in the list. When only the number of bootstrap nodes is configured, each proposer chooses the place of this
    /// acceptor.
    /// </summary>
    private bool MatchesAnyVoter => Value?.Configuration.Epoch == 0 && _bootstrapVoterId == Self;

    /// <summary>Restores the acceptor from the records in its store.</summary>
    /// <exception cref="InvalidDataException">The records do not continue each other.</exception>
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
    /// Takes a place in a list of bootstrap nodes. A store can do so only if it never belonged to a register, or if its register is lost and the list
    /// creates the successor. It then never returns to the lost register.
    /// </summary>
    /// <remarks>
    /// The place does not identify a store. So the caller must not let a node that lost its store take the place again, because the lost store may
    /// have voted. A store that promised nothing for a list can leave it for another list.
    /// </remarks>
    /// <param name="bootstrapList">The identity of the list.</param>
    /// <param name="voter">
    /// The place in the list. <see cref="Self"/> when the acceptor votes for any place. Each proposer then uses only one place for this acceptor.
    /// </param>
    /// <param name="value">The empty register of that list.</param>
    /// <param name="lost">The register that this node considers lost. None for a first register.</param>
    /// <returns>The record to make durable. Null when the store belongs to another register, or already voted for this list.</returns>
    public AcceptorRecord? Bind(Guid bootstrapList, AcceptorId voter, RegisterValue value, Lineage lost = default)
    {
        var mayLeave = Value is not null && _bootstrapList != bootstrapList
            && ((Value.Configuration.Epoch == 0 && PromisedBallot == Ballot.None)
                || (!lost.IsNone && (Value.Configuration.Epoch == 0 || Value.Lineage.Incarnation == lost.Incarnation || Value.Lineage.Ordinal < lost.Ordinal)));
        return Value is null || mayLeave ? Record(new BindRecord(bootstrapList, voter, value)) : null;
    }

    /// <summary>
    /// Gives up the acceptor's register, because its node follows a successor. The acceptor never votes there again, not even after a restart,
    /// because it would not know the decisions of the successor.
    /// </summary>
    /// <returns>The record to make durable, or null when there is no register to give up.</returns>
    public AcceptorRecord? Leave(Lineage lineage, Configuration configuration)
    {
        var isThere = Value?.Lineage.Incarnation == lineage.Incarnation || Followed?.Lineage.Incarnation == lineage.Incarnation;
        return isThere || (Value is null && Followed is null) ? null : Record(new LeaveRecord(lineage, configuration));
    }

    /// <summary>
    /// Records which register the node uses, while its acceptor has no value of that register. If the node restarts before the voters do, this record
    /// keeps it from creating another register.
    /// </summary>
    /// <returns>The record to make durable, or null when nothing changed.</returns>
    public AcceptorRecord? Join(Lineage lineage, Configuration configuration)
    {
        var holdsSome = Value is { Configuration.Epoch: > 0 } || Before is not null;
        var isNoted = Followed?.Lineage.Incarnation == lineage.Incarnation && Followed.Configuration.Epoch >= configuration.Epoch;
        return holdsSome || isNoted ? null : Record(new LeaveRecord(lineage, configuration));
    }

    /// <summary>Handles a request.</summary>
    /// <returns>The record to make durable before the reply is sent, or null when nothing changed.</returns>
    public AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
    {
        var record = Decide(request, out reply);
        reply = reply with { From = reply is Promise or Accepted or Rejected or NeedsBase or Report ? VoterIdFor(request) : Self, Tag = request.Tag };
        return record;
    }

    /// <summary>Creates one record with the whole durable state.</summary>
    public CheckpointRecord Checkpoint() => new(_bootstrapList, _bootstrapVoterId, AcceptedBallot, PromisedBallot, Value, Before, BeforeBallot, Followed);

    /// <summary>Applies a record, when it is created and again after a restart.</summary>
    public void Apply(AcceptorRecord record)
    {
        switch (record)
        {
            case PromiseRecord promise:
                PromisedBallot = promise.Ballot;
                break;
            case AcceptRecord accept:
                Hold(accept.Value ?? accept.Delta.From(Value) ?? throw new InvalidDataException("The log of the acceptor does not continue the previous value."), accept.Ballot);
                PromisedBallot = accept.Next > accept.Ballot ? accept.Next : accept.Ballot;
                _history.Add(accept.Delta);
                break;
            case InstallRecord install:
                Hold(install.Value, install.Accepted);
                PromisedBallot = install.Accepted;
                (Staged, Before, BeforeBallot, Followed) = (null, null, Ballot.None, null);
                break;
            case LeaveRecord leave:
                Followed = leave;
                if (Value?.Configuration.Epoch > 0) // a vote in epoch 0 is kept: the node that completes the successor may still request it
                {
                    (Before, BeforeBallot) = (Value, AcceptedBallot);
                    (Value, AcceptedBallot, PromisedBallot) = (null, Ballot.None, Ballot.None);
                }

                break;
            case BindRecord bind:
                (_bootstrapList, _bootstrapVoterId) = (bind.BootstrapList, bind.VoterId);
                (Before, BeforeBallot) = Value?.Configuration.Epoch > 0 ? (Value, AcceptedBallot) : (Before, BeforeBallot);

                // Keeps the promise made for an earlier list: a store without a promise could switch lists, and return to that one.
                PromisedBallot = Value?.Configuration.Epoch == 0 ? PromisedBallot : Ballot.None;
                Hold(bind.Value, Ballot.None);
                break;
            case CheckpointRecord checkpoint:
                (_bootstrapList, _bootstrapVoterId) = (checkpoint.BootstrapList, checkpoint.VoterId);
                (Value, AcceptedBallot, PromisedBallot) = (checkpoint.Value, checkpoint.Accepted, checkpoint.Promised);
                (Before, BeforeBallot, Followed) = (checkpoint.Before, checkpoint.BeforeAccepted, checkpoint.Followed);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(record), record, "Not a record of an acceptor.");
        }
    }

    private AcceptorRecord? Decide(AcceptorRequest request, out AcceptorReply reply)
    {
        switch (request)
        {
            case Install install when install.To == Self:
                return OnInstall(install, out reply);
            case Stage stage when stage.To == Self && (stage.Value.Lineage.IsNone || Follows(stage.Value)):
                (Staged, StagedBallot) = (stage.Value, stage.Chosen);
                reply = new Staged(stage.Value.Position);
                return null;
        }

        if (Value is null || request.Register != Register || request.To != VoterIdFor(request) || !IsVoter)
        {
            reply = Elsewhere(request);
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
                reply = Elsewhere(request); // stage and install requests must name a store, not a place in the bootstrap list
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
            reply = new Accepted(accept.Ballot); // again, because the first reply may be lost
            return null;
        }

        if (accept.Ballot < PromisedBallot)
        {
            reply = new Rejected(accept.Ballot, PromisedBallot);
            return null;
        }

        if (accept.Delta.From(held) is not { } value || !value.Configuration.Equals(held.Configuration))
        {
            // The batches start at the held value but do not lead to the new one. Only the whole value helps.
            reply = new NeedsBase(accept.Ballot, accept.Delta.Base == held.Position ? Position.Nowhere : held.Position);
            return null;
        }

        reply = new Accepted(accept.Ballot);
        return Record(new AcceptRecord(accept.Ballot, accept.Next, accept.Delta) { Value = value });
    }

    private InstallRecord? OnInstall(Install install, out AcceptorReply reply)
    {
        var target = install.Value.Configuration;
        if (target.Epoch == 0 || install.Value.Lineage.IsNone || install.Register != install.Value.Id(default) || !Follows(install.Value))
        {
            reply = Elsewhere(install);
            return null;
        }

        reply = new Installed(install.Register);

        // A duplicate must not undo later votes.
        return install.Register == Register ? null : Record(new InstallRecord(install.Accepted, install.Value));
    }

    /// <summary>Whether a value belongs to the held register and is not older, or belongs to a successor.</summary>
    private bool Follows(RegisterValue value)
    {
        if (Value is not { Configuration.Epoch: > 0 })
        {
            // A bootstrap node gives up its own attempt when others created the register without it. An acceptor never returns to a register that it gave
            // up, because it forgot its promises there.
            return value.Lineage.Incarnation != Before?.Lineage.Incarnation
                && (Followed is not { Lineage: var followed } || value.Lineage.Incarnation == followed.Incarnation || value.Lineage.Succeeds(followed));
        }

        return value.Lineage.Incarnation == Value.Lineage.Incarnation
            ? value.Configuration.Epoch >= Value.Configuration.Epoch
            : value.Lineage.Succeeds(Value.Lineage);
    }

    private AcceptorReply Elsewhere(AcceptorRequest request)
    {
        var isOver = Value is not null
            && Register.Epoch > 0
            && (request.Register.Register == _bootstrapList || (request.Register.Register == Register.Register && request.Register.Epoch < Register.Epoch));
        return isOver
            ? new Moved(Register, Value!.Configuration)
            : new Absent(request.To, Register, Value?.Configuration);
    }

    private T Record<T>(T record)
        where T : AcceptorRecord
    {
        Apply(record);
        return record;
    }

    private void Hold(RegisterValue value, Ballot accepted)
    {
        Value = value;
        AcceptedBallot = accepted;
    }
}
