namespace Gossip.Paxos;

/// <summary>Finds and replaces the whole value in any message that can have one.</summary>
internal static class FullValueAccessor
{
    public static RegisterValue? In(object? message) => message switch
    {
        Accept accept => accept.Delta.Full,
        Promise promise => promise.Delta.Full,
        QueryReply report => report.Delta?.Full,
        ProposalAnswer answer => answer.Delta?.Full,
        StageRequest stage => stage.Value,
        InstallRequest install => install.Value,
        RegisterCopy copy => copy.Value,
        _ => null,
    };

    /// <summary>
    /// Puts the value of the proposer's own acceptor in place of an older one of the same epoch, which then need not be fetched. Returns null if it is not
    /// later. Paxos lets a proposer build on any earlier proposal whose ballot is at least as high as all that its majority reports.
    /// </summary>
    public static Promise? WithLaterValue(Promise promise, Acceptor own) => promise.Accepted < own.AcceptedBallot && own.AcceptedBallot < promise.Ballot
        ? promise with { Accepted = own.AcceptedBallot, Delta = ValueDelta.Of(own.Value!), Metadata = null }
        : null;

    public static T WithState<T>(T message, IRegisterState state)
        where T : class
    {
        var value = In(message)!.WithState(state);
        return (T)(object)(message switch
        {
            Accept accept => accept with { Delta = accept.Delta with { Full = value } },
            Promise promise => promise with { Delta = promise.Delta with { Full = value } },
            QueryReply report => report with { Delta = report.Delta! with { Full = value } },
            ProposalAnswer answer => answer with { Delta = answer.Delta! with { Full = value } },
            StageRequest stage => stage with { Value = value },
            InstallRequest install => install with { Value = value },
            RegisterCopy copy => (object)(copy with { Value = value }),
            _ => throw new ArgumentException("The message has no whole value.", nameof(message)),
        });
    }
}
