using System.Collections.Immutable;
using Gossip.Operations;
using Gossip.Silos;

namespace Gossip.AspNetCore;

/// <summary>Asks a node, and through it the cluster, for everything that the dashboard shows. One call at a time.</summary>
internal sealed class DashboardReader(GossipDashboardOptions options, RecentEvents events)
{
    /// <summary>
    /// The maximum number of suspected or dead members for which an update fetches an explanation. Further explanations would add little, because so many
    /// simultaneous failures usually have one cause.
    /// </summary>
    private const int MaxExplained = 32;

    /// <summary>The longest wait for voters. A register that is down must not hold up the page that reports it.</summary>
    private static readonly TimeSpan VoterTimeout = TimeSpan.FromSeconds(3);

    private (Guid Incarnation, int Version)? _silosRead;
    private ImmutableArray<SiloEntry> _silos = [];

    public async Task<DashboardState> ReadAsync(GossipNode node, CancellationToken cancellationToken)
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            if (node.State == GossipNodeState.Running)
            {
                return await ReadClusterAsync(node, ReadNode(), cancellationToken).ConfigureAwait(false);
            }
        }
        catch (GossipException)
        {
            // The node is shutting down.
        }

        return ReadNode();

        DashboardState ReadNode() => new(now, node.State.ToString(), options.AllowChanges, node.ClusterName, events.Read(node.View));
    }

    private async Task<DashboardState> ReadClusterAsync(GossipNode node, DashboardState state, CancellationToken cancellationToken)
    {
        var view = node.View;
        var table = await ReadStatusAsync(node, cancellationToken).ConfigureAwait(false);
        var explained = view.Members.Where(static member => member.State is MemberState.Suspect or MemberState.Dead).Take(MaxExplained)
            .Select(static member => member.Id).ToHashSet();
        var listed = view.Members.Where(static member => member is not { IsLocal: true, Address.Port: 0, WebAddress: null }); // a client is in its own view
        var members = Task.WhenAll(listed.Select(member => ReadMemberAsync(node, member, explained.Contains(member.Id), cancellationToken)));
        var locks = ListLocksAsync(node, table, cancellationToken);
        var silos = RefreshSilosAsync(node, table, cancellationToken);
        var silences = node.Messages.HostLink.FindSilentSilosAsync(cancellationToken);
        var streams = ReadStreamsAsync(node, cancellationToken);
        await Task.WhenAll(members, locks, silos, silences, streams).ConfigureAwait(false);

        var held = await locks.ConfigureAwait(false);
        var (topics, hasMoreTopics) = SubscriptionViewModel.List(node.Topics, view);
        var areSilosOfTable = SiloMembers.IsMembership(_silos, view);
        var living = node.Messages.HostLink.Silos; // read once, so that the statuses and the cordons agree
        var listedSilos = SiloMembers.WithCordons(areSilosOfTable ? SiloMembers.WithNodes(_silos, view) : SiloMembers.List(view, living), living);
        return state with
        {
            Members = [.. await members.ConfigureAwait(false)],
            Table = table is null ? null : TableViewModel.Of(table),
            Locks = [.. (held ?? []).Select(LockViewModel.Of)],
            AreLocksKnown = held is not null,
            AreSilosCurrent = !areSilosOfTable || await silos.ConfigureAwait(false),
            AreSilosOfGossip = !areSilosOfTable,
            Silos = SiloViewModel.List([.. SiloMembers.WithSilences(listedSilos.Select(events.WithNode), await silences.ConfigureAwait(false))]),
            Streams = await streams.ConfigureAwait(false),
            Topics = topics,
            HasMoreTopics = hasMoreTopics,
        };
    }

    private static async Task<MemberViewModel> ReadMemberAsync(GossipNode node, ClusterMember member, bool explain, CancellationToken cancellationToken)
    {
        var activity = member.IsPresent ? node.GetActivityAsync(member.Id, cancellationToken) : Task.FromResult<NodeActivity?>(null);
        var explanation = explain ? node.ExplainAsync(member.Id, cancellationToken) : Task.FromResult<Explanation?>(null);
        await Task.WhenAll(activity, explanation).ConfigureAwait(false);

        var why = await explanation.ConfigureAwait(false);
        var reasons = why?.Evidence.Reverse().Select(item => new DashboardReason(item.Time.ToUnixTimeMilliseconds(), why.Describe(item))) ?? [];
        return MemberViewModel.Of(member, await activity.ConfigureAwait(false), [.. reasons]);
    }

    private static async Task<DashboardStreams?> ReadStreamsAsync(GossipNode node, CancellationToken cancellationToken)
    {
        if (!StreamReaderMetadata.List(node.View).Any())
        {
            return null;
        }

        var request = new BacklogRequest(BacklogVerb.List) { Limit = DashboardStreams.MaxListed };
        var reply = await node.AskStreamReadersAsync(request, VoterTimeout, cancellationToken).ConfigureAwait(false);
        return DashboardStreams.Of(reply, TimeProvider.System.GetUtcNow());
    }

    private static async Task<TableStatus?> ReadStatusAsync(GossipNode node, CancellationToken cancellationToken)
    {
        try
        {
            return await node.GetTableStatusAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            return null; // the node has no table
        }
    }

    /// <summary>Lists the locks, or returns null if they cannot be read.</summary>
    private static async Task<IReadOnlyList<LockHolder>?> ListLocksAsync(GossipNode node, TableStatus? table, CancellationToken cancellationToken) =>
        table is not null && (table.Coordination ?? table).HasQuorum
            ? await AskVotersAsync(token => node.Locks.ListAsync(cancellationToken: token), cancellationToken).ConfigureAwait(false)
            : null;

    /// <summary>Reads the silos if the table has changed. Returns false if the table cannot be read, and then keeps the silos of the last read.</summary>
    private async Task<bool> RefreshSilosAsync(GossipNode node, TableStatus? table, CancellationToken cancellationToken)
    {
        if (table is not { HasQuorum: true })
        {
            return false;
        }

        if (_silosRead is { } read && read.Incarnation == table.Incarnation && read.Version >= table.KnownVersion)
        {
            return true;
        }

        if (await AskVotersAsync(node.Table.ReadAllAsync, cancellationToken).ConfigureAwait(false) is not { } snapshot)
        {
            return false;
        }

        _silosRead = (table.Incarnation, snapshot.Version.Number);
        _silos = [.. SiloEntry.ReadAll(snapshot)];
        return true;
    }

    private static async Task<T?> AskVotersAsync<T>(Func<CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
        where T : class
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(VoterTimeout);
        try
        {
            return await ask(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
