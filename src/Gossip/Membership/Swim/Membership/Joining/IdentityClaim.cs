using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Decides whether a node may use its id, if another process has it too. Pure. It outlasts the node's generations.
/// </summary>
/// <remarks>
/// Both processes compare the same two statements, so they cannot both yield. These are the transitions:
/// <list type="bullet">
/// <item><c>Joining</c> → <c>Outranked</c>: it meets a duplicate node with a higher precedence, or a member has seen a newer copy of its directory.</item>
/// <item><c>Joining</c> → the same, and it tries that seed again: a member refuses the id, because it takes an earlier process for alive.</item>
/// <item><c>Joining</c> → the same, and it tries the seeds again, for up to 5 s: the directory comes from another machine, and fixed seeds are silent.</item>
/// <item><c>Joining</c> → <c>Held</c> if it knows a member, or else <c>Alone</c>: otherwise, when all seeds are tried.</item>
/// <item><c>Outranked</c> → <c>Joining</c>, after a pause: the node has no data, and no member has accepted it.</item>
/// <item><c>Outranked</c> → <c>Yielded</c>: otherwise.</item>
/// <item><c>Joining</c>, <c>Outranked</c> → <c>Yielded</c>: a minute has passed.</item>
/// <item><c>Alone</c> → <c>Held</c>: it meets a member, or is a majority of the table or the lock store.</item>
/// <item><c>Alone</c> → <c>Yielded</c>: it meets a duplicate node with a higher precedence.</item>
/// </list>
/// </remarks>
internal sealed class IdentityClaim
{
    /// <summary>Outlasts the stop of a predecessor, and the time that the members need to find a crash.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>The precedence of a process that never yields: it has taken part in a cluster, cannot vote, or has a version without claims.</summary>
    private const ulong Unbeatable = 0;

    private const ulong Lowest = 1;

    /// <summary>The bits of a precedence that only break a tie.</summary>
    private const int RandomBits = 56;

    /// <summary>How many of these bits stay random for an empty directory. Its count of openings takes the higher ones.</summary>
    private const int RandomBitsIfEmpty = 32;

    private ClaimEvidence _grounds;
    private ulong _openPrecedence;

    public ClaimState State { get; private set; } = ClaimState.Held;

    /// <summary>The process that has outranked this one. Null if none has, or if only other members have reported one.</summary>
    public DuplicateNode? Winner { get; private set; }

    /// <summary>Whether a duplicate node could still outrank this one.</summary>
    public bool IsOpen => State is ClaimState.Joining or ClaimState.Alone;

    /// <summary>Whether the node must neither join nor answer other nodes.</summary>
    public bool IsLost => State is ClaimState.Outranked or ClaimState.Yielded;

    /// <summary>Whether the winner runs on a copy of this node's data directory, or on its original.</summary>
    public bool IsLostToCopy => Winner is { } winner && IsCopy(winner.ReplicaId) && !IsLostOnSameDirectory;

    /// <summary>Whether the winner has found this start's token in its own directory. Both have then opened one directory, and there is no copy.</summary>
    public bool IsLostOnSameDirectory => Winner?.Token == _grounds.Token && _grounds.Token != Guid.Empty;

    /// <summary>What this node says in its join requests.</summary>
    public ClaimStatement Statement => new(
        _grounds.ReplicaId, State == ClaimState.Held ? Unbeatable : _openPrecedence, _grounds.Openings, OffersToken: IsOpen && _grounds.ReadToken is not null)
    {
        NewOpening = IsOpen ? _grounds.NewOpening : 0,
    };

    /// <summary>What this node says in a reply to another node, which may know a newer copy of its directory.</summary>
    public ClaimStatement Opening => IsOpen ? new(_grounds.ReplicaId, Precedence: 0) { NewOpening = _grounds.NewOpening } : default;

    /// <summary>Gets the statement for a process with the same replica. It reads the disk, which an ordinary join must not wait for.</summary>
    public ClaimStatement ReadStatementWithToken() => Statement with { Token = ReadToken(), OffersToken = false };

    /// <summary>Opens the claim of a starting node that may vote.</summary>
    /// <param name="grounds">What the node knows of its directory.</param>
    /// <param name="random">Decides between equal ranks.</param>
    public void Open(ClaimEvidence grounds, ulong random)
    {
        _grounds = grounds;
        _openPrecedence = ((ulong)grounds.Rank << RandomBits) | GetTieBreaker(grounds.EmptyOpenings, random) | 1;
        State = ClaimState.Joining;
    }

    /// <summary>Gets the answer to a duplicate node. A leaving node lets its successor pass, but no copy of its directory, because it may still vote.</summary>
    public ClaimStatement AnswerTo(Guid otherReplicaId, bool isLeaving)
    {
        if (IsCopy(otherReplicaId))
        {
            return ReadStatementWithToken();
        }

        var letsPass = State == ClaimState.Held && isLeaving;
        var answer = Statement with { OffersToken = false };
        return letsPass ? answer with { Precedence = Lowest } : answer;
    }

    /// <summary>Whether the decision depends on the tokens, because both processes may have opened the same directory.</summary>
    public bool NeedsTokenOf(DuplicateNode duplicate)
    {
        if (!IsOpen || !IsCopy(duplicate.ReplicaId))
        {
            return false;
        }

        return IsOutrankedBy(duplicate) || IsForeign(ReadToken());
    }

    /// <summary>Whether the duplicate node has opened this node's directory since this node did. This node can then never vote.</summary>
    public bool IsTakenOverBy(DuplicateNode duplicate)
    {
        if (!IsOpen || !IsCopy(duplicate.ReplicaId))
        {
            return false;
        }

        return IsForeign(duplicate.Token) && duplicate.Token == ReadToken();
    }

    /// <summary>Whether a duplicate node's request must be followed by a request to that node. Only its answer tells a copy from the same directory.</summary>
    public bool MustAskBack(Guid otherReplicaId, ulong precedence) => IsOpen && precedence == Unbeatable && IsCopy(otherReplicaId);

    /// <summary>Handles a meeting with a process that has this node's id.</summary>
    public void OnDuplicate(DuplicateNode duplicate)
    {
        var isTakenOver = !duplicate.HasDecided && IsTakenOverBy(duplicate);
        if (isTakenOver)
        {
            // The new owner must not yield to this node's answer.
            _openPrecedence = Lowest;
            _grounds = _grounds with { Rank = 0, Openings = 0 };
        }

        if (isTakenOver || (IsOpen && IsOutrankedBy(duplicate)))
        {
            Winner = duplicate;
            State = State == ClaimState.Joining ? ClaimState.Outranked : ClaimState.Yielded;
        }
    }

    /// <summary>Handles a member that has seen a later opening of this node's directory, by the process at an address.</summary>
    public void OnOutdated(in NodeEndpoint current) => OnDuplicate(new(current, _grounds.ReplicaId, Unbeatable) { HasDecided = true });

    /// <summary>Decides how the start goes on, after each seed has answered or failed.</summary>
    public ClaimStep OnSeedsTried(SeedJoinResults round)
    {
        var step = State == ClaimState.Outranked ? ChooseWhenOutranked(round) : ChooseWhenJoining(round);
        if (step == ClaimStep.Run)
        {
            State = round.HasMembers ? ClaimState.Held : ClaimState.Alone;
        }
        else if (step == ClaimStep.Yield || round.Waited > Timeout)
        {
            State = ClaimState.Yielded;
            return ClaimStep.Yield;
        }

        return step;
    }

    /// <summary>Forgets the winner, because it may have stopped since.</summary>
    public void OnWaited()
    {
        if (State == ClaimState.Outranked)
        {
            Winner = null;
            State = ClaimState.Joining;
        }
    }

    /// <summary>The node has met a member, or is a majority by itself. It may vote from now on, so it can no longer stop without harm.</summary>
    public void OnTakingPart()
    {
        if (State == ClaimState.Alone)
        {
            State = ClaimState.Held;
        }
    }

    /// <summary>The counts of empty directories begin in the middle of the range, so that they have an even chance against a random number.</summary>
    private static ulong GetTieBreaker(ulong emptyOpenings, ulong random)
    {
        if (emptyOpenings == 0)
        {
            return random >> (64 - RandomBits);
        }

        const ulong Middle = 1UL << (RandomBits - RandomBitsIfEmpty - 1);
        var order = Middle + Math.Min(emptyOpenings, Middle - 1);
        return (order << RandomBitsIfEmpty) | (random >> (64 - RandomBitsIfEmpty));
    }

    private Guid ReadToken() => _grounds.ReadToken?.Invoke() ?? Guid.Empty;

    private bool IsForeign(Guid token) => token != Guid.Empty && token != _grounds.Token;

    private bool IsCopy(Guid replicaId) => replicaId != Guid.Empty && replicaId == _grounds.ReplicaId;

    private bool IsOutrankedBy(DuplicateNode duplicate)
    {
        if (duplicate.Precedence == Unbeatable)
        {
            return true;
        }

        var areCountsComparable = IsCopy(duplicate.ReplicaId) && duplicate.Openings > 0 && _grounds.Openings > 0;
        var isRankEqual = duplicate.Precedence >> RandomBits == _grounds.Rank;
        if (isRankEqual && areCountsComparable && duplicate.Openings != _grounds.Openings)
        {
            return duplicate.Openings > _grounds.Openings;
        }

        return duplicate.Precedence > _openPrecedence;
    }

    /// <summary>A node that members have already accepted would stay in their views while it waits.</summary>
    private ClaimStep ChooseWhenOutranked(SeedJoinResults round) => _grounds.IsNew && !round.IsAccepted ? ClaimStep.AwaitStop : ClaimStep.Yield;

    /// <summary>Members refuse the id just after a crash too. They then probe the earlier process, and accept the next attempt.</summary>
    private ClaimStep ChooseWhenJoining(SeedJoinResults round)
    {
        if (_grounds.MayBeCopy && round.AwaitsSeeds)
        {
            return ClaimStep.AwaitOriginal;
        }

        return round.IsRefused ? ClaimStep.Retry : ClaimStep.Run;
    }
}

/// <summary>Another running process with this node's id, as its join request or reply describes it.</summary>
/// <param name="Endpoint">Its address.</param>
/// <param name="ReplicaId">See <see cref="ClaimStatement.ReplicaId"/>.</param>
/// <param name="Precedence">See <see cref="ClaimStatement.Precedence"/>.</param>
/// <param name="Openings">See <see cref="ClaimStatement.Openings"/>.</param>
/// <param name="Token">See <see cref="ClaimStatement.Token"/>.</param>
internal readonly record struct DuplicateNode(NodeEndpoint Endpoint, Guid ReplicaId, ulong Precedence, ulong Openings = 0, Guid Token = default)
{
    /// <summary>Whether it has compared the precedences already. They must then decide here too, or both processes could yield.</summary>
    public bool HasDecided { get; init; }
}

/// <summary>What a join message says of its sender's claim.</summary>
/// <param name="ReplicaId">The id of the table's replica in the node's data directory, or empty.</param>
/// <param name="Precedence">The higher number wins, and zero wins against all others.</param>
/// <param name="Openings">That replica's count of openings when it last took part. Zero for a new one, and from versions before 0.9.</param>
/// <param name="Token">For a node with the same replica: the token of the latest opening of the sender's directory. Otherwise empty.</param>
/// <param name="OffersToken">In a request: whether the sender repeats it with the token on demand. False from versions before 0.10.</param>
internal readonly record struct ClaimStatement(Guid ReplicaId, ulong Precedence, ulong Openings = 0, Guid Token = default, bool OffersToken = false)
{
    /// <summary>The count of openings that a starting node is going to announce. Zero once it has taken part, and without a directory.</summary>
    public ulong NewOpening { get; init; }
}

/// <summary>What a starting node knows of its data directory.</summary>
/// <param name="ReplicaId">See <see cref="ClaimStatement.ReplicaId"/>.</param>
/// <param name="Rank">How much of the place where the directory was last used is this node's: none, the machine's name or the address, or both.</param>
/// <param name="MayBeCopy">Whether the directory comes from another machine, which may be about to start at one of the seeds.</param>
/// <param name="IsNew">Whether the node has no stored data. It may then be the successor of a process that is about to stop.</param>
internal readonly record struct ClaimEvidence(Guid ReplicaId, byte Rank, bool MayBeCopy = false, bool IsNew = false)
{
    /// <inheritdoc cref="ClaimStatement.Openings"/>
    public ulong Openings { get; init; }

    /// <inheritdoc cref="ClaimStatement.NewOpening"/>
    public ulong NewOpening { get; init; }

    /// <summary>The count of openings when a directory without data last met a member, or zero. It only breaks a tie.</summary>
    public ulong EmptyOpenings { get; init; }

    /// <summary>The token that this start has written into the directory.</summary>
    public Guid Token { get; init; }

    /// <summary>Gets the token that the directory has now, or an empty one if it cannot be read. Null without a directory.</summary>
    public Func<Guid>? ReadToken { get; init; }
}

/// <summary>The results of a starting node's joins so far.</summary>
/// <param name="Waited">The time since the first attempt.</param>
/// <param name="IsRefused">Whether a seed has refused the id.</param>
/// <param name="AwaitsSeeds">Whether no seed has accepted the node, some cannot be reached, and the timeout of a join has not passed.</param>
/// <param name="IsAccepted">Whether the node lists any other member.</param>
/// <param name="HasMembers">Whether one of them is present.</param>
internal readonly record struct SeedJoinResults(TimeSpan Waited, bool IsRefused, bool AwaitsSeeds, bool IsAccepted, bool HasMembers);
