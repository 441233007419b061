using System.Text;
using System.Text.Json;
using Gossip.Bench.Clusters;
using Gossip.Bench.Tables;

namespace Gossip.Bench.Locks;

/// <summary>Locks and watches of etcd. Each client has a lease of its own, and each watch is a stream of the JSON gateway.</summary>
internal sealed class EtcdLockSide(EtcdClient client, Func<int, int> portOf) : ILockSide
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public async Task<ILockUser> LockUserAsync(int number, CancellationToken cancellationToken) =>
        new User(client, portOf(number), await GrantAsync(portOf(number), 60, cancellationToken));

    public async Task CrashHolderAsync(string name, int leaseSeconds, CancellationToken cancellationToken)
    {
        var holder = new User(client, portOf(0), await GrantAsync(portOf(0), leaseSeconds, cancellationToken));
        await holder.AcquireAsync(name, cancellationToken); // nothing renews the lease
    }

    public async Task<IAsyncDisposable> WatchAsync(string key, int watches, Action<string> onValue, CancellationToken cancellationToken)
    {
        var watching = new Watching();
        var body = new { create_request = new { key = EtcdClient.Encode(key) } };
        for (var i = 0; i < watches; i++)
        {
            var lines = new StreamReader(await client.StreamAsync(portOf(i), "watch", body, cancellationToken));
            await lines.ReadLineAsync(cancellationToken); // says that the watch exists
            watching.Add(lines, onValue);
        }

        return watching;
    }

    public Task SetAsync(string key, string value, CancellationToken cancellationToken) =>
        client.PostAsync(portOf(0), "kv/put", new { key = EtcdClient.Encode(key), value = EtcdClient.Encode(value) }, Patience, cancellationToken);

    private async Task<string> GrantAsync(int port, int seconds, CancellationToken cancellationToken) =>
        (await client.PostAsync(port, "lease/grant", new { TTL = $"{seconds}" }, Patience, cancellationToken)).GetProperty("ID").GetString()!;

    private sealed class User(EtcdClient client, int port, string lease) : ILockUser
    {
        public async Task<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken)
        {
            var answer = await client.PostAsync(port, "lock/lock", new { name = EtcdClient.Encode(name), lease }, Patience, cancellationToken);
            return answer.TryGetProperty("key", out var key) ? new Held(client, port, key.GetString()!) : throw new MeasurementException($"etcd gave no lock: {answer}");
        }

        public async ValueTask DisposeAsync() => await client.PostAsync(port, "lease/revoke", new { ID = lease }, Patience, CancellationToken.None);
    }

    private sealed class Held(EtcdClient client, int port, string key) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await client.PostAsync(port, "lock/unlock", new { key }, Patience, CancellationToken.None);
    }

    private sealed class Watching : IAsyncDisposable
    {
        private readonly List<(StreamReader Lines, Task Reading)> _streams = [];

        public void Add(StreamReader lines, Action<string> onValue) => _streams.Add((lines, ReadAsync(lines, onValue)));

        public async ValueTask DisposeAsync()
        {
            _streams.ForEach(static stream => stream.Lines.Dispose());
            await Task.WhenAll(_streams.Select(static stream => stream.Reading));
        }

        private static async Task ReadAsync(StreamReader lines, Action<string> onValue)
        {
            try
            {
                while (await lines.ReadLineAsync() is { } line)
                {
                    using var document = JsonDocument.Parse(line);
                    foreach (var change in document.RootElement.GetProperty("result").GetProperty("events").EnumerateArray())
                    {
                        onValue(Encoding.UTF8.GetString(change.GetProperty("kv").GetProperty("value").GetBytesFromBase64()));
                    }
                }
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException or HttpRequestException)
            {
                // The stream was closed at the end of the measurement.
            }
        }
    }
}
