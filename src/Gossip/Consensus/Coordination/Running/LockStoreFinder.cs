using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>Finds the identity and the voters of the lock store: in gossip, or in the table's hidden row, which the first use writes.</summary>
internal sealed class LockStoreFinder(INodeContext node, NodeTable table, SeededRandom random)
{
    private static RegisterRole Role => NodeCoordination.Role;

    /// <summary>Gets the register that members announce by gossip, if any. Its voters may have changed since the hidden table row was written.</summary>
    public RegisterOrigin? FindAnnouncedOrigin() => new PeerDirectory(Role.Keys).Read(node.View)
        .Where(static peer => peer is { IsPresent: true, Announcement: { Configuration: not null, HistoryId.IsNone: false } })
        .Select(static peer => new RegisterOrigin(peer.Announcement!.HistoryId, peer.Announcement.Configuration!))
        .MaxBy(static origin => (origin.HistoryId.Ordinal, origin.Configuration.Epoch));

    /// <summary>
    /// Reads the hidden table row that identifies the register. If the row is missing and <paramref name="createIfMissing"/> is true, creates it.
    /// </summary>
    public async Task<RegisterOrigin?> FindOriginAsync(bool createIfMissing, CancellationToken cancellationToken)
    {
        var (row, announced) = await ReadRowOrAnnouncementAsync(cancellationToken).ConfigureAwait(false);
        if (row is null && (announced ?? FindAnnouncedOrigin()) is { } origin)
        {
            return origin; // the table is down, or was recovered from a copy without the row
        }

        if (row is null && createIfMissing)
        {
            var voters = await table.Agreement.Pump.InvokeAsync(ChooseVoters, cancellationToken).ConfigureAwait(false)
                ?? throw new CoordinationUnavailableException(
                    "No member may vote on locks and the store. Start one with TableOptions.Votes.",
                    mayHaveHappened: false);
            row = await table.Client.GetOrAddHiddenRowAsync(CoordinationRow.Write(RegisterOrigin.Create(random.NextGuid(), voters)), cancellationToken)
                .ConfigureAwait(false);
        }

        if (row is not { } found)
        {
            return null;
        }

        return CoordinationRow.Read(found.Span) ?? throw new CoordinationUnavailableException(
            "This node cannot read the store, which a newer version of this library created. Upgrade this node.", mayHaveHappened: false);
    }

    /// <summary>Gets the register that a present member has, with the last voters that any member has announced, even a dead one.</summary>
    /// <exception cref="TableRecoveryException">A member has the register, but this node cannot learn its voters.</exception>
    public RegisterOrigin? FindLastKnownOrigin()
    {
        var peers = new PeerDirectory(Role.Keys).Read(node.View);
        var holders = peers.Where(static peer => peer is { IsPresent: true, Announcement.HistoryId.IsNone: false });
        if (holders.MaxBy(static peer => peer.Announcement!.HistoryId.Ordinal) is not { Announcement.HistoryId: var historyId } holder)
        {
            return null;
        }

        var voters = peers.Where(peer => peer.Announcement?.HistoryId == historyId)
            .Select(static peer => peer.Announcement!.Configuration).MaxBy(static last => last?.Epoch)
            ?? throw new TableRecoveryException(
                $"this node cannot learn the voters of the {Role.Name}: call {nameof(GossipNode)}.{nameof(GossipNode.RecoverAsync)} on {holder}");
        return new RegisterOrigin(historyId, voters);
    }

    /// <summary>A table that has lost its voters answers only after its recovery. That of the store need not wait for it.</summary>
    private async Task<(ReadOnlyMemory<byte>? Row, RegisterOrigin? Announced)> ReadRowOrAnnouncementAsync(CancellationToken cancellationToken)
    {
        RegisterOrigin? announced = null;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reading = table.Client.ReadHiddenRowAsync(end.Token);
        var announcing = node.Views.WaitForAsync(_ => (announced = FindAnnouncedOrigin()) is not null, end.Token);
        await Task.WhenAny(reading, announcing).ConfigureAwait(false);
        var isAnnounced = announcing.IsCompletedSuccessfully;
        End();
        return isAnnounced ? (null, announced) : (await reading.ConfigureAwait(false), null);

        void End() => end.Cancel(); // CancelAsync would need the thread pool
    }

    /// <summary>
    /// Chooses the first voters: those of the table. If one of them is known to lack support for the register, or too few of them serve, the choice is among
    /// the members that support it.
    /// </summary>
    private ImmutableArray<AcceptorId>? ChooseVoters(PaxosEngine engine, Instant now)
    {
        var self = table.Agreement.Setup;
        if (engine.Configuration is { } current && HasServingMajority(current))
        {
            return current.Acceptors;
        }

        var candidates = engine.Peers.Values
            .Where(static peer => peer is { IsPresent: true, Announcement.OffersVote: true })
            .Select(static peer =>
                new VoterCandidate(
                    new(peer.Id, peer.Announcement!.ReplicaId), peer.Announcement.Zone, peer.Announcement.BootstrapIndex >= 0, peer.Announcement.IsDurable))
            .ToList();
        if (self.OffersVote)
        {
            candidates.Add(new VoterCandidate(self.Acceptor, self.Zone, IsBootstrapNode: false, self.IsDurable));
        }

        return VoterPolicy.ChooseFirst(candidates, self.IsBeyondLoopback);

        bool HasServingMajority(Configuration voters) =>
            voters.Acceptors.Count(voter => engine.Diagnosis.DiagnoseVoter(voter, now).State == TableVoterState.Serving) >= voters.Majority;
    }
}
