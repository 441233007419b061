using System.Globalization;

namespace Gossip.Agreement;

/// <content>Explains why changes cannot be decided, for exception messages and status reports.</content>
internal sealed partial class AgreementEngine
{
    /// <summary>Describes what prevents this node's changes from being decided, and what to do.</summary>
    public string DescribeUnavailability(long now)
    {
        if (Configuration is not { } configuration)
        {
            return $"This node knows no {_setup.Name} yet: {WaitReason}.";
        }

        if (_lossMonitor.IsProven || _lossMonitor.IsFinal)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"A majority of the {_setup.Name}'s voters ({string.Join(", ", configuration.Acceptors.Select(AddressOf))}) is lost for good, "
                + $"and a successor must be created: ")
                + $"{(_lossMonitor.IsFinal ? WaitReason : _lossMonitor.WaitReason)}.";
        }

        // Ignore this node's failed store when deciding whether to advise a restart of voters. The description of that failure has its own remedy.
        var ownFailedStoreCount = IsVoter && HasStoreFailed ? 1 : 0;
        List<string> missing = [];
        foreach (var voter in configuration.Acceptors)
        {
            if (DiagnoseVoter(voter, now) is (not TableAcceptorState.Serving, var trouble))
            {
                missing.Add(trouble);
            }
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{configuration.Majority} of {configuration.Acceptors.Length} voters must answer "
            + $"({string.Join(", ", configuration.Acceptors.Select(AddressOf))}); ")
            + (missing.Count == 0 ? "none of them is known to be down, so they are slow or disconnected from this node." : $"{string.Join("; ", missing)}.")
            + (configuration.Acceptors.Length - missing.Count + ownFailedStoreCount < configuration.Majority
                ? " Start the missing voters again. "
                    + $"If they are lost for good, recover the {_setup.Name} on a node that votes ({nameof(GossipNode)}.{_setup.RecoveryPropertyName})."
                : configuration.Acceptors.Any(voter => DiagnoseVoter(voter, now).State == TableAcceptorState.Missing)
                ? " Start the missing voter again, or add a node that replaces it. "
                    + $"To continue without it, remove it ({nameof(GossipNode)}.{nameof(GossipNode.RemoveVoterAsync)})."
                : "");
    }

    /// <summary>Describes why this node keeps no current copy for the only voter, although it should. Empty if there is no such problem.</summary>
    public string DescribeStandbyTrouble() =>
        IsStandby && HasStoreFailed ? $"This node cannot keep the second copy of the {_setup.Name}: {_storeTrouble}." : "";

    /// <summary>Gets the state of a voter as this node sees it, and a description of its problem, if any.</summary>
    public (TableAcceptorState State, string Trouble) DiagnoseVoter(AcceptorId voter, long now)
    {
        if (voter == _setup.Acceptor)
        {
            return HasStoreFailed ? (TableAcceptorState.Lost, _storeTrouble)
                : HasLeftRegister ? (TableAcceptorState.Lost, "this node's own store votes for a successor that does not exist yet")
                : IsLeading && _proposer.Responses.IsSilent(voter, now, _setup.VoterTiming.SilenceTimeout)
                    ? (TableAcceptorState.Silent, "this node's own disk does not answer")
                : (TableAcceptorState.Serving, "");
        }

        return _peers.GetValueOrDefault(voter.Node) switch
        {
            null => (TableAcceptorState.Missing, $"member {voter.Node} is unknown to this node"),
            { Notice: { } notice } peer when notice.Store != voter.Store => (TableAcceptorState.Lost, $"{peer.Address} restarted with a different store"),
            { Presence: PeerPresence.Left } peer =>
                (peer.Notice is { IsDurable: false } ? TableAcceptorState.Lost : TableAcceptorState.Missing, $"{peer.Address} has left"),
            { Presence: PeerPresence.Dead } peer => (TableAcceptorState.Missing, $"{peer.Address} is dead or cut off"),
            { Notice.OffersVote: false } peer => (TableAcceptorState.Lost, $"{peer.Address} does not vote; see its log"),
            { } peer when IsLeading && _proposer.Responses.IsSilent(voter, now, _setup.VoterTiming.SilenceTimeout) =>
                (TableAcceptorState.Silent, $"{peer.Address} does not answer"),
            _ => (TableAcceptorState.Serving, ""),
        };
    }

    private string AddressOf(AcceptorId voter) =>
        voter.Node == _setup.Self.Id ? _setup.Address.ToString() : _peers.GetValueOrDefault(voter.Node)?.Address.ToString() ?? $"{voter.Node}";
}
