using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>
/// Reads a partition while Orleans runs a pulling agent for it. The agent never gets an event. It only keeps Orleans' commands and options working that
/// start and stop a provider.
/// </summary>
internal sealed class PartitionReceiver(StreamDelivery delivery, int partition) : IQueueAdapterReceiver, IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task _reading = Task.CompletedTask;

    public Task Initialize(TimeSpan timeout)
    {
        _reading = Task.Run(() => delivery.ReadAsync(partition, _stop.Token), CancellationToken.None);
        return Task.CompletedTask;
    }

    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Waits until the agent stops, so that it does not poll.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [];
    }

    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    public async Task Shutdown(TimeSpan timeout)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _reading.ConfigureAwait(false);
        Dispose();
        await delivery.Removed.WaitAsync(timeout, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stop.Dispose();
}
