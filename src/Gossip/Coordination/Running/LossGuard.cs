using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>Refuses entries that are meant to last, while the store would lose them when all nodes stop. Thread-safe.</summary>
/// <remarks>The voters announce whether they accept that loss, so clients and the tool need no setting of their own.</remarks>
internal sealed class LossGuard(INodeContext node)
{
    private volatile Finding? _last;

    /// <exception cref="InvalidOperationException">The write has such an entry.</exception>
    public void Check(WriteStore write, Configuration? voters)
    {
        if (voters is not null && write.Edits.FirstOrDefault(IsLasting) is { } edit && WouldBeLost(voters))
        {
            throw new InvalidOperationException(
                $"Nothing was written: no member has a data directory, so the entry '{UntrustedText.Clean(edit.Key, UntrustedText.MaxQuoted)}' would be "
                + "lost when all nodes stop. Set Table.DataDirectory on the members, give the entry a TimeToLive, or set Table.AcceptLoss.");
        }
    }

    private static bool IsLasting(StoreEdit edit) => edit is AddToEntry or SetEntry { BoundTo: 0, TimeToLive.Ticks: 0 };

    private static AgreementNotice? NoticeOf(ClusterMember? member) => member is null ? null : PeerDirectory.ReadNotice(member, NodeTable.Role.Keys.Notice);

    /// <summary>Reads the notices once for each view, and not for each write.</summary>
    private bool WouldBeLost(Configuration voters)
    {
        var view = node.View;
        if (_last is { } last && ReferenceEquals(last.View, view) && ReferenceEquals(last.Voters, voters))
        {
            return last.WouldBeLost;
        }

        // A member with a directory is about to get the votes.
        var wouldBeLost = voters.Acceptors.Any(voter => NoticeOf(view.Find(voter.Node)) is { RefusesLoss: true })
            && !view.Present.Any(static member => NoticeOf(member) is { IsDurable: true, IsObserver: false });
        _last = new Finding(view, voters, wouldBeLost);
        return wouldBeLost;
    }

    private sealed record Finding(ClusterView View, Configuration Voters, bool WouldBeLost);
}
