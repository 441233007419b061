namespace Gossip.Agreement;

/// <content>Joining a register that was created through another register, without a bootstrap.</content>
internal sealed partial class AgreementEngine
{
    /// <summary>Joins the given register, unless the store knows one. A first voter starts with the value that all first voters have.</summary>
    private void JoinOrigin(long now)
    {
        if (_setup.Origin is not { } origin || !Lineage.IsNone)
        {
            return;
        }

        if (origin.IsFirst && origin.Configuration.Contains(_setup.Acceptor))
        {
            var first = origin.First(_setup.Format.Empty);
            var record = _handle(new Install(Ballot.None, first) { Register = first.Id(default), To = _setup.Acceptor }, out _);
            _outbox.Replies.Add(new GatedReply(default, null, record, record is null ? null : _acceptor.Checkpoint()));
            FollowAcceptor(now);
        }

        Follow(now, origin.Lineage, origin.Configuration, source: null);
    }
}
