namespace Gossip.Agreement;

/// <content>Joins a register that needs no bootstrap, because its first voters were agreed in another register (see <see cref="RegisterOrigin"/>).</content>
internal sealed partial class AgreementEngine
{
    /// <summary>
    /// Joins the register that <see cref="AgreementSetup.Origin"/> names, unless the store already knows a register. If this node is one of the first voters,
    /// it installs the initial value, which is the same on all of them.
    /// </summary>
    private void JoinOrigin(long now)
    {
        if (_setup.Origin is not { } origin || !Lineage.IsNone)
        {
            return;
        }

        if (origin.HasInitialVoters && origin.Configuration.Contains(_setup.Acceptor))
        {
            var first = origin.CreateInitialValue(_setup.Format.Empty);
            var record = _handle(new Install(Ballot.None, first) { Register = first.GetRegisterId(default), To = _setup.Acceptor }, out _);
            _outbox.Replies.Add(new GatedReply(default, null, record, record is null ? null : _acceptor.CreateCheckpoint()));
            FollowAcceptor(now);
        }

        Follow(now, origin.Lineage, origin.Configuration, source: null);
    }
}
