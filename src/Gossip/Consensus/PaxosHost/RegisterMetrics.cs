using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Gossip.PaxosHost;

/// <summary>The instruments of a node's registers. The tag <c>gossip.register</c> tells the table from the lock store.</summary>
internal sealed class RegisterMetrics
{
    private readonly INodeContext _node;
    private readonly SafeInstrument<double> _operations;
    private ImmutableArray<RegisterHost> _hosts = [];

    public RegisterMetrics(INodeContext node)
    {
        _node = node;
        var meter = node.Meter;
        _operations = meter.Histogram("gossip.table.operation.duration", "s", "Duration of this node's reads and changes of the table or the store.",
            [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]);
        meter.Gauge("gossip.table.voters", "{node}", "Voters by state, as far as this node knows.", () => _hosts.SelectMany(
            static host => (host.PollStatus()?.Voters ?? []).CountBy(static voter => voter.State),
            static (host, group) => ((long)group.Value, new Tag[] { TagOf(host), new("gossip.state", group.Key.ToString()) })));
        meter.Gauge("gossip.table.voters.missing", "{node}",
            "Voters that are not serving, as far as this node knows.", Each(static host => host.PollStatus()?.MissingVoters ?? 0));
        meter.Gauge("gossip.table.majority", "{majority}", "1 if a majority of the voters is available as far as this node knows, and 0 otherwise.",
            Each(static host => host.PollStatus()?.HasQuorum == true ? 1 : 0));
        meter.Gauge("gossip.table.coordinator", "{coordinator}", "1 if this node is the coordinator, which commits all changes, and 0 otherwise.",
            Each(static host => host.PollStatus()?.IsCoordinator == true ? 1 : 0));
        meter.Counter("gossip.table.elections", "{change}", "Times that this node became the coordinator.", Each(static host => host.Elections));
        meter.Counter("gossip.table.commits", "{commit}",
            "Latest version number of the table or the store that this node knows. It rises as changes are committed.",
            Each(static host => host.Height));
        meter.Gauge("gossip.table.size", "By", "Size of the data in the table or the store. The table's limit is 3 MiB. Only voters hold the store.",
            Each(static host => host.Held is { } known ? host.Role.SizeOf(known.State) : 0));
    }

    /// <summary>Whether anything listens for the duration of calls.</summary>
    public bool IsEnabled => _operations.Enabled;

    public void Add(RegisterHost host) => ImmutableInterlocked.Update(ref _hosts, hosts => hosts.Add(host));

    /// <summary>Measures <see cref="RegisterCalls.CallAsync"/>.</summary>
    public async ValueTask<ClientResult> MeasureAsync(
        RegisterHost host, bool isChange, Action<PaxosEngine, Instant, Ticket> begin, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var stopwatch = ValueStopwatch.StartNew(_node.TimeProvider);
        Exception? error = null;
        try
        {
            return await host.Calls.CallAsync(isChange, begin, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            error = e;
            throw;
        }
        finally
        {
            Record(host, isChange, stopwatch.Elapsed, error);
        }
    }

    private void Record(RegisterHost host, bool isChange, TimeSpan duration, Exception? error)
    {
        var tags = new TagList { _node.Meter.NodeTag, TagOf(host), { "gossip.operation", isChange ? "change" : "read" } };
        if (error is not null)
        {
            tags.Add("error.type", error.GetType().FullName);
        }

        _operations.Record(duration.TotalSeconds, tags);
    }

    private static Tag TagOf(RegisterHost host) => new("gossip.register", host.Role.MetricLabel);

    private Func<IEnumerable<(long, Tag[])>> Each(Func<RegisterHost, long> read) => () => _hosts.Select(host => (read(host), new[] { TagOf(host) }));
}
