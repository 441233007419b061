namespace Gossip.Agreement;

/// <summary>
/// Handles a register that has lost a majority of its voters for good. The lost register is replaced by a successor, a new register that starts from the
/// latest surviving copy. If the loss is proven, the bootstrap nodes create the successor. Otherwise, it takes a <see cref="Recovery"/>. Pure.
/// </summary>
internal sealed class Succession(AgreementContext context, EpochFollower follower, LocalCopy localCopy)
{
    private Bootstrap? _successorBootstrap;
    private Lineage? _emptySuccessor;

    public QuorumLossMonitor Loss { get; } = new(context.Setup.SuccessionTiming, context.Setup.Name);

    public EndedProcesses Ended { get; } = new(context);

    public EarlierDeaths Earlier { get; } = new(context);

    /// <summary>Whether this node has created its register as a successor, without any copy of the lost one.</summary>
    public bool HasBegunEmpty => _emptySuccessor == context.Lineage;

    /// <summary>The search for the copy that the successor starts from, while one is running.</summary>
    public RegisterCopySearch? Search { get; private set; }

    /// <summary>The bootstrap in progress, which creates either the first register or a successor.</summary>
    public Bootstrap ActiveBootstrap => _successorBootstrap ?? context.Bootstrap;

    /// <summary>Describes what the creation of a successor is waiting for.</summary>
    public string WaitReason => !Loss.IsFinal ? Loss.WaitReason
        : ListTrouble is { } trouble ? trouble
        : Search?.Awaited is { } awaited ? RegisterCopySearch.DescribeAwaited(awaited, context.Setup.Name)
        : ActiveBootstrap.WaitReason;

    /// <summary>The search for copies must not go on without a node that is still on the platform's list.</summary>
    private string? ListTrouble => context.ReadList() is { } list ? context.Consent.DescribeTrouble(list) : null;

    /// <summary>Forgets the loss, because the node switches to another register.</summary>
    public void Reset()
    {
        (_successorBootstrap, Search) = (null, null);
        Loss.Clear();
    }

    /// <summary>
    /// Checks whether the register is lost. Every node runs this check, and announces the voters if it suspects a loss. Bootstrap nodes that restarted rely
    /// on that, because they may have forgotten which stores were voters.
    /// </summary>
    public void CheckForLoss(long now)
    {
        if (context.Configuration is not { } configuration || context.Lineage.IsNone)
        {
            return;
        }

        // If this store has voted for a successor, the loss counts as final without further proof. That holds only for the epoch that the store left, and
        // only while no majority is present.
        var hasVotedForSuccessor = context.VotesForSuccessor && context.Acceptor.PreviousValue is { } before
            && before.Lineage.Incarnation == context.Lineage.Incarnation && before.Configuration.Epoch == configuration.Epoch && !context.IsQuorate;
        var list = context.ReadList();
        var loss = QuorumLoss.Assess(
            configuration,
            context.Lineage.Incarnation,
            context.Setup.Acceptor,
            Ended.MarkAsLeft(),
            context.IsDamaged,
            voter => UnlistedVoters.IsLost(voter, list, context));
        Earlier.Update(now);
        loss = loss with { Unreachable = loss.Unreachable.RemoveAll(Earlier.Contains) };
        if (Loss.Update(now, context.Lineage.Incarnation, loss, hasVotedForSuccessor))
        {
            context.Report(AgreementEventKind.Lost, $"{context.Lineage}, {configuration}, lost stores {string.Join(", ", loss.Lost)}");
        }

        if (!Loss.IsFinal)
        {
            (_successorBootstrap, Search) = (null, null);
            return;
        }

        _successorBootstrap ??= new Bootstrap(context.Setup, context.Setup.BootstrapTiming, context.Lineage);
    }

    public void CheckForSuccessor(long now, bool isRecovering)
    {
        if (_successorBootstrap is not { } successorBootstrap)
        {
            return;
        }

        var isBound = successorBootstrap.List is { } bootstrapNodes && context.Acceptor.Register == new RegisterId(bootstrapNodes.Id, 0);
        var peers = context.Peers.Values.Where(peer => !Earlier.Contains(peer)).ToList();
        var step = successorBootstrap.Update(now, peers, isBound, out var voters, context.Proposer.IsReconfiguring);
        step = successorBootstrap.Confirm(now, step, context.Consent);
        Search = step == BootstrapStep.Create ? Search : null; // search again later, when more members may be present
        switch (step)
        {
            case BootstrapStep.Bind when context.Selection.OffersVote
                && !(MayVoteForSuccessor(isRecovering) && follower.TryBind(now, successorBootstrap.List!, successorBootstrap.OwnVoterId, context.Lineage)):
                successorBootstrap.Refuse("it has already voted on another list of bootstrap nodes, whose successor may still be created");
                break;
            case BootstrapStep.Create when !context.Proposer.IsReconfiguring && isBound && context.Selection.OffersVote && ListTrouble is null:
                Search ??= localCopy.BeginSearch(now);
                if (Search.Update(now, context.Peers.Values, context.Outbox.Requests, fetch: true) is { } best)
                {
                    // The proposer may still be following the lost register.
                    context.Proposer.Follow(now, context.Acceptor.Register, context.Acceptor.Value!.Configuration, null);
                    var (lineage, content) = (CreateSuccessorLineage(), CreateSuccessorContent(best, Search.Height));
                    _emptySuccessor = best.Value is null ? lineage : null;
                    context.Report(best.Value is null ? AgreementEventKind.BeginningEmpty : AgreementEventKind.Succeeding, content.Source);
                    context.Proposer.CreateRegister(now, lineage, voters, content, successorBootstrap.RequiredCount);
                    Search = null; // a retry searches again, and so includes members that have come back
                }

                break;
        }
    }

    public Lineage CreateSuccessorLineage() => new(context.Random.NextGuid(), context.Lineage.Incarnation, context.Lineage.Ordinal + 1);

    public SuccessorContent CreateSuccessorContent(RegisterCopy best, long height)
    {
        var state = best.Value?.State ?? context.Setup.Format.Empty;
        var origin = best.Register.Epoch > 0 ? $"epoch {best.Register.Epoch}" : $"the earlier {context.Setup.Name} {best.Value?.Lineage}";
        return new SuccessorContent(
            best.Value?.Sessions ?? Sessions.None,
            state.IsLarge ? default : state.CreateSuccessorChange(height),
            best.Value is null ? "an empty state" : $"copy {best.Position} of {origin}, held by {best.From}",
            best.Value?.Forgotten ?? 0)
        {
            LargeState = state.IsLarge ? state.CreateSuccessor(height) : null,
        };
    }

    /// <summary>
    /// Whether this store may vote for a successor. To do so, the store must leave its current bootstrap list, if any, and never return, because it forgets
    /// its promises for that list. A store that has made promises therefore leaves only a list whose work is finished: one that created the lost register or
    /// a predecessor.
    /// </summary>
    private bool MayVoteForSuccessor(bool isRecovering) => context.Acceptor.Value is null || context.Acceptor.Register.Epoch > 0
        || (context.Acceptor.PromisedBallot == Ballot.None && !isRecovering)
        || context.Acceptor.Register.Id == context.Bootstrap.List?.Id
        || (context.Lineage.Parent != Guid.Empty && context.Acceptor.Register.Id == context.SuccessorListId(context.Lineage.Parent));
}
