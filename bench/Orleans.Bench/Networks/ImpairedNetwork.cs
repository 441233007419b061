using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Twins.Tests;

namespace Orleans.Bench.Networks;

/// <summary>The round trip between two hosts, the packet loss in each direction, and what each host can send.</summary>
internal sealed record LinkQuality(int RoundTripMs, int LossPercent = 0, int Mbit = 1000);

/// <summary>Hosts in network namespaces, between which this process routes, delays and drops packets. Not every kernel has netem.</summary>
internal sealed class ImpairedNetwork : IAsyncDisposable
{
    /// <summary>The offset of the last byte of the destination in an IPv4 header.</summary>
    private const int HostOffset = 19;

    private readonly List<FileStream> _devices = [];
    private readonly List<Task> _readers = [];
    private readonly BlockingCollection<(long SentAt, byte[] Bytes)> _packets = [];
    private Task _delivery = Task.CompletedTask;
    private volatile LinkQuality _link = new(RoundTripMs: 0);
    private long _bytesSent;

    public List<NetworkNamespace> Hosts { get; } = [];

    public long BytesSent => Interlocked.Read(ref _bytesSent);

    public static string AddressOf(int host) => $"10.201.0.{host + 1}";

    public async Task StartAsync(string name, int hosts)
    {
        for (var i = 0; i < hosts; i++)
        {
            Hosts.Add(await NetworkNamespace.TryCreateAsync($"{name}-{i}")
                ?? throw new InvalidOperationException("Network namespaces are needed: Linux, root and the package iproute2."));
            _devices.Add(await TunDevice.CreateAsync($"/run/netns/{Hosts[i].Name}"));
            await RunAsync(Hosts[i], "ip", $"link set {TunDevice.Name} txqueuelen 10000 up");
            await RunAsync(Hosts[i], "ip", $"address add {AddressOf(i)}/24 dev {TunDevice.Name} noprefixroute");
            await RunAsync(Hosts[i], "ip", $"route add 10.201.0.0/24 dev {TunDevice.Name} congctl cubic");
        }

        _readers.AddRange(_devices.Select(device => StartThread(() => Read(device))));
        _delivery = StartThread(Deliver);
    }

    public async Task SetAsync(LinkQuality link)
    {
        _link = link;
        foreach (var host in Hosts)
        {
            await RunAsync(host, "tc", $"qdisc replace dev {TunDevice.Name} root tbf rate {link.Mbit}mbit burst 32kb latency 20ms");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Hosts)
        {
            await host.InsideAsync("link", "delete", TunDevice.Name);
            await host.DisposeAsync();
        }

        // The threads end with an error, because their devices are gone.
        await Task.WhenAll(_readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _packets.CompleteAdding();
        await _delivery.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _devices.ForEach(static device => device.Dispose());
        _packets.Dispose();
    }

    private static Task StartThread(Action work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static async Task RunAsync(NetworkNamespace host, string program, string arguments)
    {
        var (succeeded, output) = await ShellCommand.RunAsync(program, ["-n", host.Name, .. arguments.Split(' ')]);
        if (!succeeded)
        {
            throw new InvalidOperationException($"'{program} {arguments}' failed: {output}");
        }
    }

    private void Read(FileStream device)
    {
        var buffer = new byte[ushort.MaxValue];
        while (device.Read(buffer) is > 0 and var length)
        {
            Interlocked.Add(ref _bytesSent, length);
            var isIpv4 = buffer[0] >> 4 == 4;
            if (isIpv4 && Random.Shared.Next(100) >= _link.LossPercent)
            {
                _packets.Add((Stopwatch.GetTimestamp(), buffer[..length]));
            }
        }
    }

    private void Deliver()
    {
        foreach (var (sentAt, bytes) in _packets.GetConsumingEnumerable())
        {
            while (Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds < _link.RoundTripMs / 2.0)
            {
                Thread.Sleep(1);
            }

            _devices.ElementAtOrDefault(bytes[HostOffset] - 1)?.Write(bytes);
        }
    }
}
