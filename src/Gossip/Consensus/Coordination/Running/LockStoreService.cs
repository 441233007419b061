using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tables;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Connects the lock store to the node's runtime. The node's events go to the open register. Until it is open, any sign of it starts a search in the
/// background, so that a node that may vote takes part without a call of its own.
/// </summary>
internal sealed class LockStoreService(INodeContext node, NodeTable table, LockStoreOpener opener) : INodeService, IAsyncDisposable
{
    /// <summary>The pause between two attempts to create the register.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>The pause between two searches for the register.</summary>
    private static readonly TimeSpan SearchPause = TimeSpan.FromSeconds(5);

    private readonly Scheduler _scheduler = Scheduler.For(node.TimeProvider);
    private Task _search = Task.CompletedTask;
    private int _isSearching;
    private volatile bool _isOpening;
    private volatile Exception? _openError;

    public PacketKind? Packets => PacketKind.Paxos;

    public bool IsBusy => Host?.Register.IsBusy == true;

    private static RegisterRole Role => NodeCoordination.Role;

    private CoordinationHost? Host => opener.Host;

    private bool IsStopping => node.State is GossipNodeState.Stopping or GossipNodeState.Stopped || node.Stopped.IsCancellationRequested;

    /// <summary>Opens the register if the node took part in it before a restart, or is going to.</summary>
    public void Start()
    {
        _isOpening = opener.HasDirectory || (table.Agreement.Setup.OffersVote && opener.Finder.FindAnnouncedOrigin() is not null);
        if (_isOpening)
        {
            StartSearch();
        }
    }

    public void OnViewChanged(ClusterView view)
    {
        if (Host is { } host)
        {
            host.Register.OnViewChanged(view);
            if (!node.SpreadsMetadata && IsUnknownToMembers(view) && TryClaimSearch())
            {
                _search = _scheduler.Start(() => RecreateAsync(host));
            }
        }
        else if (view.Members.Any(static member => member.SystemMetadata.ContainsKey(Role.Keys.Announcement)))
        {
            StartSearch();
        }
    }

    /// <summary>
    /// Handles a packet of the register. If this node has not opened the register yet, the packet proves that the register exists, so the node starts
    /// looking for it.
    /// </summary>
    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (Host is { } host)
        {
            host.Register.OnPacket(header, packet, connection);
        }
        else if (PaxosPacket.KindOf(packet) >= Role.FirstMessageKind)
        {
            StartSearch();
        }
    }

    public void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet) => Host?.Register.OnUndeliverable(to, packet);

    public void OnLinkEvent(LinkEvent linkEvent) => Host?.Register.OnLinkEvent(linkEvent);

    public void OnConnectionReplaced(NodeInstance peer, NodeEndpoint endpoint) => Host?.Register.OnConnectionReplaced(peer, endpoint);

    public Task LeaveAsync(CancellationToken deadline) => Host?.Register.LeaveAsync(deadline) ?? Task.CompletedTask;

    public void Rejoin()
    {
        Host?.Register.Rejoin();
        Host?.Locks.Reopen();
    }

    /// <summary>Gets the status without opening the register. Returns null if it does not exist, or is so new that this node is about to open it.</summary>
    public async Task<TableStatus?> GetStatusAsync(CancellationToken cancellationToken)
    {
        var isOpening = _isOpening || _openError is not null; // first, because the host is set before these are cleared
        if (Host is not { } host)
        {
            return isOpening ? DescribeOpening() : DescribeUnopened();
        }

        await opener.Monitor.RefreshAsync(host.Register, cancellationToken).ConfigureAwait(false);
        return await host.Register.GetStatusAsync(cancellationToken).ConfigureAwait(false) with { StoreUsage = opener.Monitor.Usage };
    }

    public async ValueTask DisposeAsync()
    {
        await _search.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await opener.DisposeAsync().ConfigureAwait(false);
    }

    private TableStatus? DescribeUnopened()
    {
        if (table.Agreement.Setup.OffersVote || AnnouncedStatus.Read(Role, node.View, table.Agreement.Voters) is not { } announced)
        {
            return null;
        }

        return announced with { StoreUsage = opener.Monitor.Usage };
    }

    private TableStatus DescribeOpening()
    {
        var status = AnnouncedStatus.Read(Role, node.View, table.Agreement.Voters)
            ?? new TableStatus { Incarnation = Guid.Empty, Epoch = 0, KnownVersion = null, Diagnosis = "" };
        return status with
        {
            IsPreparing = true,
            IsWaitingForNodes = _openError is TableUnavailableException,
            Diagnosis = _openError is { } error ? $"This node cannot open the {Role.Name}. {error.Message}" : $"This node is still opening the {Role.Name}.",
        };
    }

    /// <summary>
    /// Looks for the register in the background. Only nodes that may vote or have a copy do so. Other nodes need it only for their own calls.
    /// </summary>
    private void StartSearch()
    {
        if ((table.Agreement.Setup.OffersVote || _isOpening) && TryClaimSearch())
        {
            _search = _scheduler.Start(SearchAsync);
        }
    }

    /// <summary>Lets only one search run at a time. Returns false if one is running.</summary>
    private bool TryClaimSearch() => Interlocked.Exchange(ref _isSearching, 1) == 0;

    private async Task SearchAsync()
    {
        do
        {
            try
            {
                await opener.OpenAsync(createIfMissing: false, lastKnown: null, node.Stopped).ConfigureAwait(false);
                _isOpening = false;
                _openError = null;
            }
            catch (Exception e) when (!IsStopping)
            {
                if (e.Message != _openError?.Message)
                {
                    PaxosLog.CoordinationNotOpened(node.Logger, e);
                }

                _openError = e;
            }

            await _scheduler.DelayAsync(SearchPause, node.Stopped).ConfigureAwait(false);
        }
        while (Host is null && MayExist());

        Volatile.Write(ref _isSearching, 0);
    }

    private bool MayExist() => _isOpening || _openError is not null || opener.Finder.FindAnnouncedOrigin() is not null;

    private static bool IsUnknownToMembers(ClusterView view) =>
        view.Members.Where(static member => member is { IsLocal: false, IsPresent: true }).ToList() is { Count: > 0 } members
        && !members.Exists(static member => member.SystemMetadata.ContainsKey(Role.Keys.Announcement));

    /// <summary>
    /// Creates the register again for a client that has outlived it, which happens when all members restart without data. Members do not create the register
    /// until they use it themselves. The client switches to the new register once its voters announce it.
    /// </summary>
    private async Task RecreateAsync(CoordinationHost host)
    {
        do
        {
            try
            {
                var origin = await opener.Finder.FindOriginAsync(createIfMissing: true, node.Stopped).ConfigureAwait(false);
                foreach (var voter in origin!.Configuration.Acceptors.Select(voter => node.View.Find(voter.Node)).OfType<ClusterMember>())
                {
                    host.Register.Router.SendEvent(voter.Instance, default(CoordinationEvent).Encode()); // any packet makes a member open the register
                }
            }
            catch (GossipException e) when (!IsStopping)
            {
                PaxosLog.CoordinationNotOpened(node.Logger, e);
            }

            await _scheduler.DelayAsync(RetryPause, node.Stopped).ConfigureAwait(false);
        }
        while (IsUnknownToMembers(node.View));

        Volatile.Write(ref _isSearching, 0);
    }
}
