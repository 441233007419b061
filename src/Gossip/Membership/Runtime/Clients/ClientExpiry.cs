using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>Decides when to forget a client without a connection, or a former member that the view has dropped. Thread-safe.</summary>
internal sealed class ClientExpiry(IClientLinks links, ObservableValue<ClusterView> views, TimeProvider time, Action<IReadOnlySet<NodeInstance>> forget)
    : INodeService, IAsyncDisposable
{
    /// <summary>How long the state of an absent node is kept. A node that returns later is unlikely to still wait for an answer.</summary>
    public static readonly TimeSpan Absence = TimeSpan.FromHours(1);

    /// <summary>The most absent nodes that keep their state, which is about 12 KB each. Beyond that, the earliest are forgotten sooner.</summary>
    private const int Capacity = 1024;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<NodeInstance, ValueStopwatch> _absences = [];
    private ITimer? _timer; // runs only while nodes are absent
    private ClusterView? _view;
    private bool _isClosed;

    private bool IsEarliestDue => _absences.Count > Capacity || (_absences.Count > 0 && _absences.GetAt(0).Value.Elapsed >= Absence);

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent is { Kind: LinkEventKind.Closed, Node: { } node } && IsAbsent(node))
        {
            Add(node);
        }
    }

    public void OnViewChanged(ClusterView view)
    {
        var before = Interlocked.Exchange(ref _view, view)?.Members ?? [];
        for (var i = 0; i < before.Length; i++)
        {
            var isUnchanged = i < view.Members.Length && ReferenceEquals(before[i], view.Members[i]); // saves nearly all lookups in a large view
            if (!isUnchanged && view.Find(before[i].Id)?.Instance != before[i].Instance)
            {
                Add(before[i].Instance);
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
            _timer?.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    private bool IsAbsent(NodeInstance node) => views.Current.Find(node.Id)?.Instance != node && links.Find(node.Id) != node;

    private void Add(NodeInstance node)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                _absences.Remove(node);
                _absences.Add(node, ValueStopwatch.StartNew(time));
                _timer ??= time.CreateTimer(_ => OnPeriod(), state: null, Period, Period);
            }
        }
    }

    private void OnPeriod()
    {
        HashSet<NodeInstance> due = [];
        lock (_gate)
        {
            while (IsEarliestDue)
            {
                due.Add(_absences.GetAt(0).Key);
                _absences.RemoveAt(0);
            }

            if (_absences.Count == 0)
            {
                _timer?.Dispose();
                _timer = null;
            }
        }

        due.RemoveWhere(node => !IsAbsent(node));
        if (due.Count > 0)
        {
            forget(due);
        }
    }
}
