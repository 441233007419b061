using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>Decides when a client without a connection is forgotten. A client gives no notice when it leaves. Thread-safe.</summary>
internal sealed class PastClients(IClientLinks links, Feed<ClusterView> views, TimeProvider time, Action<IReadOnlySet<NodeInstance>> forget)
    : INodeService, IAsyncDisposable
{
    /// <summary>How long the state of an absent client is kept. A client that returns later is unlikely to still wait for an answer.</summary>
    public static readonly TimeSpan Absence = TimeSpan.FromHours(1);

    /// <summary>The most absent clients that keep their state, which is about 12 KB each. Beyond that, the earliest are forgotten sooner.</summary>
    private const int Capacity = 1024;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<NodeInstance, long> _leftAt = [];
    private ITimer? _timer; // runs only while clients are absent
    private bool _isClosed;

    private bool IsEarliestDue => _leftAt.Count > Capacity || (_leftAt.Count > 0 && time.Since(_leftAt.GetAt(0).Value) >= Absence);

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent is not { Kind: LinkEventKind.Closed, Node: { } client } || !IsAbsent(client))
        {
            return;
        }

        lock (_gate)
        {
            if (!_isClosed)
            {
                _leftAt.Remove(client);
                _leftAt.Add(client, time.GetTicks());
                _timer ??= time.CreateTimer(_ => OnPeriod(), state: null, Period, Period);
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

    private bool IsAbsent(NodeInstance client) => views.Current.Find(client.Id) is null && links.Find(client.Id) != client;

    private void OnPeriod()
    {
        HashSet<NodeInstance> due = [];
        lock (_gate)
        {
            while (IsEarliestDue)
            {
                due.Add(_leftAt.GetAt(0).Key);
                _leftAt.RemoveAt(0);
            }

            if (_leftAt.Count == 0)
            {
                _timer?.Dispose();
                _timer = null;
            }
        }

        due.RemoveWhere(client => !IsAbsent(client));
        if (due.Count > 0)
        {
            forget(due);
        }
    }
}
