using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>Converts the state of a node's consensus engine to the <see cref="TableStatus"/> that users and health checks see.</summary>
internal static class TableStatusReport
{
    /// <summary>Creates the status. Must be called on the engine's processing loop (its pump).</summary>
    public static TableStatus Create(PaxosEngine engine, PaxosSetup setup, RegisterGossipKeys keys, ClusterView view, JoinResult? failedJoin, Instant now)
    {
        var acceptors = engine.Configuration?.Acceptors ?? [];
        var hasProblem = acceptors.IsEmpty || acceptors.Any(voter => engine.Diagnosis.DiagnoseVoter(voter, now).State != TableVoterState.Serving);
        var status = new TableStatus
        {
            Incarnation = engine.Configuration is null ? Guid.Empty : engine.HistoryId.Incarnation,
            Epoch = engine.Configuration?.Epoch ?? 0,
            Voters = [.. acceptors.Select(voter => Describe(engine, setup, voter, now))],
            IsVoter = engine.IsVoter,
            IsCoordinator = engine.IsLeading,
            KnownVersion = keys.HeightStep == 1 ? KnownVersion(engine, keys, view) : null, // otherwise gossip tells it only roughly
            Diagnosis = hasProblem ? DescribeUnavailability(engine, setup, failedJoin, now) : engine.Diagnosis.DescribeOwnTrouble(),
            IsWaitingForNodes = hasProblem && WaitsForNodes(engine, setup, now),
            IsUnheardOf = IsUnheardOf(engine, setup),
            IsPreparing = engine.AwaitsCopy,
        };
        return WithLags(status, acceptors, engine.Peers.Values, engine.Announcement);
    }

    /// <summary>
    /// Adds what the coordinator has announced. Without a majority, the last word of a dead one counts, because a recovery would keep such a copy.
    /// </summary>
    public static TableStatus WithLags(TableStatus status, ImmutableArray<AcceptorId> acceptors, IEnumerable<PaxosPeer> peers, PaxosAnnouncement? own)
    {
        var announcements = peers.Where(peer => peer.IsPresent || !status.HasQuorum).Select(static peer => peer.Announcement).Append(own).ToList();
        ImmutableArray<TableVoter> voters =
            [.. status.Voters.Zip(acceptors, (voter, id) => WithLag(voter, VoterLag.Find(id, status.Incarnation, announcements)))];
        if (voters.Select(static voter => voter.LagText).OfType<string>().ToList() is not [_, ..] lags)
        {
            return status;
        }

        var advice = status.HasQuorum ? "Check that node's network and disk, or write less." : "A recovery from it would lose them.";
        return status with { Voters = voters, Diagnosis = $"{status.Diagnosis} {string.Join(' ', lags)} {advice}".TrimStart() };

        static TableVoter WithLag(TableVoter voter, VoterLag? lag) =>
            lag is { } found ? voter with { BehindFor = found.Time, MissingChanges = found.Changes } : voter;
    }

    /// <summary>Says why calls fail. To a node whose joins fail, the members look absent, so the reason for that comes first.</summary>
    public static string DescribeUnavailability(PaxosEngine engine, PaxosSetup setup, JoinResult? failedJoin, Instant now)
    {
        var isAlone = !engine.Peers.Values.Any(static peer => peer.IsPresent);
        if (failedJoin?.Error is not { } error || (!isAlone && engine.Configuration is not null))
        {
            return DescribeVoters(engine, setup, now);
        }

        var join = $"{error.Message.TrimEnd('.')}.";
        var isRefused = failedJoin.Failure is JoinFailure.KeyMismatch or JoinFailure.ClusterMismatch or JoinFailure.VersionMismatch or JoinFailure.TokenRefused;
        if (!isRefused)
        {
            // A node that knows its voters has joined before, and their diagnosis already says that they are unreachable.
            return engine.Configuration is null ? $"{DescribeVoters(engine, setup, now)} {join}" : DescribeVoters(engine, setup, now);
        }

        var isOnlyCause = isAlone && engine.Configuration is null;
        return isOnlyCause
            ? $"This node has found no {setup.Name} and no other member. {join}"
            : $"{join} Fix that first. {DescribeVoters(engine, setup, now)}";
    }

    private static string DescribeVoters(PaxosEngine engine, PaxosSetup setup, Instant now)
    {
        const string addresses = "If the members run, check their AdvertiseAddress (behind published ports or NAT) or AdvertiseNetwork (on several networks).";
        if (!setup.IsClient)
        {
            return engine.Diagnosis.DescribeUnavailability(now);
        }

        if (!RecoveryAdvice.MayComeFromClient(engine.Configuration, engine.Peers))
        {
            return $"This client cannot reach any member. Start them, or check its Seeds. {addresses}";
        }

        var allServe = engine.Configuration?.Acceptors.All(voter => engine.Diagnosis.DiagnoseVoter(voter, now).State == TableVoterState.Serving) == true;
        return allServe ? $"{engine.Diagnosis.DescribeUnavailability(now)} {addresses}" : engine.Diagnosis.DescribeUnavailability(now);
    }

    /// <summary>
    /// Describes a voter on another node. A restarted node may have a new replica, and its announcement then says nothing about the listed voter.
    /// </summary>
    public static TableVoter Describe(AcceptorId voter, PaxosPeer? peer, TableVoterState state)
    {
        var announcement = peer?.Announcement;
        bool? isDurable = announcement is not null && announcement.ReplicaId == voter.ReplicaId ? announcement.IsDurable : null;
        return new TableVoter(
            voter.Node, peer?.Address.SocketPart.ToIPEndPoint(), isDurable, state)
        { Zone = announcement?.Zone ?? "", Kernel = announcement?.Kernel ?? 0 };
    }

    private static bool IsUnheardOf(PaxosEngine engine, PaxosSetup setup) =>
        engine.Configuration is null && !setup.ReplacesDamagedStorage
            && !engine.Peers.Values.Any(static peer => peer.Announcement is { HistoryId.IsNone: false });

    /// <summary>Whether the only problem is that this node has not met enough other nodes yet, as at the start of a cluster.</summary>
    private static bool WaitsForNodes(PaxosEngine engine, PaxosSetup setup, Instant now)
    {
        var peers = engine.Peers;
        if (!peers.Values.All(static peer => peer.IsPresent))
        {
            return false;
        }

        if (engine.Configuration is not { Acceptors: var voters })
        {
            return peers.Count + 1 < setup.Bootstrap.InitialNodes && peers.Values.All(static peer => peer.Announcement is { HistoryId.IsNone: true });
        }

        if (!voters.Any(IsUnknown))
        {
            return false;
        }

        return voters.All(voter => IsServing(voter) || IsUnknown(voter) || AwaitsCopy(voter));

        bool IsServing(AcceptorId voter) => engine.Diagnosis.DiagnoseVoter(voter, now).State == TableVoterState.Serving;

        bool IsUnknown(AcceptorId voter) => voter.Node != setup.Self.Id && !peers.ContainsKey(voter.Node) && !UnlistedVoters.MayBeGivenUp(voter);

        // A damaged voter needs a majority for its new copy. It counts as waiting, so that a platform that starts nodes one by one starts the others.
        bool AwaitsCopy(AcceptorId voter) => peers.TryGetValue(voter.Node, out var peer) ? peer.Announcement?.ReplicaId != voter.ReplicaId : engine.AwaitsCopy;
    }

    private static TableVoter Describe(PaxosEngine engine, PaxosSetup setup, AcceptorId voter, Instant now)
    {
        var state = engine.Diagnosis.DiagnoseVoter(voter, now).State;
        if (voter.Node == setup.Self.Id)
        {
            return new TableVoter(voter.Node, setup.Address.SocketPart.ToIPEndPoint(), setup.IsDurable, state) { Zone = setup.Zone, Kernel = setup.Kernel };
        }

        return Describe(voter, engine.Peers.GetValueOrDefault(voter.Node), state);
    }

    private static int? KnownVersion(PaxosEngine engine, RegisterGossipKeys keys, ClusterView view)
    {
        var known = engine.Known is { State: var state, HistoryId.IsNone: false } ? (int)state.Height : (int?)null;
        foreach (var member in view.Members)
        {
            if (member.SystemMetadata.TryGet(keys.Height, out ulong reported) && reported <= int.MaxValue)
            {
                known = Math.Max(known ?? 0, (int)reported);
            }
        }

        return known;
    }
}
