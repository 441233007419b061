using Gossip.Bench.Tables;

namespace Gossip.Bench.Locks;

/// <summary>Locks and watches of this library. Each client is a node of its own.</summary>
internal sealed class GossipLockSide(GossipTable cluster) : ILockSide
{
    public async Task<ILockUser> LockUserAsync(int number, CancellationToken cancellationToken) => new User(await cluster.ObserveAsync(cancellationToken));

    public async Task CrashHolderAsync(string name, int leaseSeconds, CancellationToken cancellationToken)
    {
        await using var holder = cluster.StartObserver(leaseSeconds);
        await holder.WhenReadyAsync(cancellationToken);
        await holder.LockAsync(name, cancellationToken);
        holder.Kill();
    }

    public async Task<IAsyncDisposable> WatchAsync(string key, int watches, Action<string> onValue, CancellationToken cancellationToken)
    {
        var watching = new Watching(await cluster.ObserveAsync(cancellationToken));
        await watching.StartAsync(key, watches, onValue);
        return watching;
    }

    public Task SetAsync(string key, string value, CancellationToken cancellationToken) => cluster.Observer.Store.SetAsync(key, value, cancellationToken: cancellationToken);

    private sealed class User(GossipNode node) : ILockUser
    {
        public async Task<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken) =>
            await node.Locks.AcquireAsync(name, cancellationToken: cancellationToken);

        public ValueTask DisposeAsync() => node.DisposeAsync();
    }

    private sealed class Watching(GossipNode node) : IAsyncDisposable
    {
        private Task[] _watches = [];

        public Task StartAsync(string key, int count, Action<string> onValue)
        {
            var started = Enumerable.Range(0, count).Select(static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).ToArray();
            _watches = [.. started.Select(first => WatchAsync(key, first, onValue))];
            return Task.WhenAll(started.Select(static first => first.Task));
        }

        public async ValueTask DisposeAsync()
        {
            await node.DisposeAsync(); // ends the watches
            await Task.WhenAll(_watches);
        }

        private async Task WatchAsync(string key, TaskCompletionSource first, Action<string> onValue)
        {
            await foreach (var change in node.Store.WatchAsync(key))
            {
                first.TrySetResult();
                onValue(change.Entry!.Read<string>()!);
            }
        }
    }
}
