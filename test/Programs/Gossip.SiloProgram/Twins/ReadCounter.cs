using System.Diagnostics.Metrics;

namespace Gossip.SiloProgram.Twins;

/// <summary>Counts this process's reads that the voters have answered, as Redis counts those that it has answered.</summary>
internal sealed class ReadCounter : IDisposable
{
    private readonly MeterListener _listener = new();
    private long _count;

    public ReadCounter()
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "gossip.table.operation.duration")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>((_, _, tags, _) => Add(tags.ToArray()));
        _listener.Start();
    }

    public long Count => Interlocked.Read(ref _count);

    public void Dispose() => _listener.Dispose();

    private void Add(KeyValuePair<string, object?>[] tags)
    {
        var isRead = tags.Any(static tag => tag is { Key: "gossip.operation", Value: "read" });
        var isTable = tags.Any(static tag => tag is { Key: "gossip.register", Value: "table" });
        var hasFailed = tags.Any(static tag => tag.Key == "error.type");
        if (isRead && isTable && !hasFailed)
        {
            Interlocked.Increment(ref _count);
        }
    }
}
