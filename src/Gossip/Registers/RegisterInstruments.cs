using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Node;

namespace Gossip.Registers;

/// <summary>
/// Measures the duration of calls to the two replicated registers: the table, and the lock store, which holds the locks and the key-value store.
/// </summary>
internal sealed class RegisterInstruments(Meter meter, GossipNode node)
{
    private static readonly InstrumentAdvice<double> DurationBuckets =
        new() { HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] };

    private readonly Histogram<double> _operations = meter.CreateHistogram(
        "gossip.table.operation.duration", "s", "Duration of this node's reads and changes of the table or lock store.", tags: null, DurationBuckets);

    /// <summary>Whether there is a listener.</summary>
    public bool IsEnabled => _operations.Enabled;

    public static KeyValuePair<string, object?> Tag(RegisterRole role) => new("gossip.register", role == RegisterRole.Table ? "table" : "locks");

    public async ValueTask<T> MeasureAsync<T>(Func<ValueTask<T>> call, RegisterRole role, string operation)
    {
        var started = node.Time.GetTimestamp();
        var tags = new TagList { GossipMetrics.NodeTag(node.Runtime), Tag(role), { "gossip.operation", operation } };
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            tags.Add("error.type", e.GetType().FullName);
            throw;
        }
        finally
        {
            _operations.Record(node.Time.GetElapsedTime(started).TotalSeconds, tags);
        }
    }
}
