using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>
/// Keeps the <see cref="ReplicaMetadata"/> of a running node's directory current, and warns of other replicas' directories that no node uses.
/// </summary>
internal sealed class ReplicaMetadataWriter(
    INodeContext node, NodeDirectory directory, RegisterHost table, ReplicaMetadata first, Func<bool> takesPart, Func<bool> knowsLockStore)
    : INodeService, IAsyncDisposable
{
    /// <summary>The time that replicas which start together have to take their directories.</summary>
    public static readonly TimeSpan UnusedDelay = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ReplicaMetadata _first = first;
    private readonly VoterNames _names = new(node, table, first.VoterNames);
    private volatile ReplicaMetadata _saved = first;
    private volatile string _leftVoters = first.LeftVoters;
    private Task _saving = Task.CompletedTask;
    private Task _warning = Task.CompletedTask;
    private bool _isDisposed;

    private ReplicaMetadata Current => table.Voters is { } voters
        ? CountOpening(hasData: true) with
        {
            HasTable = true,
            Successions = table.Successions,
            Epoch = voters.Epoch,
            IsVoter = voters.Contains(table.Setup.Acceptor),
            VoterNames = _names.All,
            LeftVoters = _leftVoters,
        }
        : CountOpening(hasData: knowsLockStore());

    public void Start()
    {
        _names.Start();
        _warning = directory.HasOthers ? WarnOfUnusedAsync() : Task.CompletedTask;
    }

    /// <summary>A change of the voters changes the view too, because the node announces it.</summary>
    public void OnViewChanged(ClusterView view)
    {
        _names.OnViewChanged(view);
        RecordLeftVoters(view);
        lock (_gate)
        {
            if (!_isDisposed && Current != _saved)
            {
                _saving = _saving.ContinueWith(_ => Save(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        await Task.WhenAll(_saving, _warning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Save();
    }

    /// <summary>Voters that stop together with this node are expected back, so the list stays as it is once this node's stop has begun.</summary>
    private void RecordLeftVoters(ClusterView view)
    {
        if (table.Voters is { } voters && view.Local.State == MemberState.Alive && !MinorityShutdown.IsAnnounced(view.Local))
        {
            _leftVoters = string.Join(' ', voters.Acceptors.Select(static voter => voter.Node).Where(HasLeft));
        }

        bool HasLeft(NodeId voter) => view.Find(voter) is { } member
            ? member.State == MemberState.Left
            : _leftVoters.Contains($"{voter}", StringComparison.Ordinal);
    }

    private ReplicaMetadata CountOpening(bool hasData)
    {
        if (!takesPart())
        {
            return _first;
        }

        var opening = table.Setup.OpenCount;
        return hasData ? _first with { ActiveOpening = opening, EmptyOpening = 0 } : _first with { EmptyOpening = opening };
    }

    private void Save()
    {
        try
        {
            if (Current is var metadata && metadata != _saved)
            {
                metadata.Save(directory.Own.Path);
                _saved = metadata;
            }
        }
        catch (TableStoreException)
        {
            // The next view tries again. A failing disk is reported when the acceptor writes to it.
        }
    }

    private async Task WarnOfUnusedAsync()
    {
        await Task.Delay(UnusedDelay, node.TimeProvider, node.Stopped).ConfigureAwait(false);
        using var turn = await ReplicaDirectory.TakeTurnAsync(directory.Root, node.TimeProvider, node.Stopped).ConfigureAwait(false);
        if (ReplicaDirectory.List(directory.Root).FindAll(static other => other is { IsInUse: false, HasTable: true }) is { Count: > 0 } unused)
        {
            PaxosLog.DirectoriesUnused(node.Logger, ReplicaDirectory.Describe(unused));
        }
    }
}
