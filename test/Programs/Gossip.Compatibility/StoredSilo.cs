using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Storage;
using Samples;

namespace Gossip.Compatibility;

/// <summary>
/// A single silo with a data directory. It uses only the API of version 0.2, so that each version can write a directory and read the other's.
/// </summary>
internal sealed class StoredSilo(IHost host) : IAsyncDisposable
{
    /// <summary>The key of an entry that expires two seconds after the directory was saved.</summary>
    public const string Expiring = "expiring";

    private const string Storage = "Default";
    private const int Grains = 10;

    public IServiceProvider Services => host.Services;

    public GossipNode Node => host.Services.GetRequiredService<GossipNode>();

    public IGrainStorage States => host.Services.GetRequiredKeyedService<IGrainStorage>(Storage);

    private IDistributedCache Cache => host.Services.GetRequiredService<IDistributedCache>();

    private IReminderTable Reminders => host.Services.GetRequiredService<IReminderTable>();

    public static async Task<StoredSilo> StartAsync(string directory, Action<IServiceCollection>? configure = null, Action<ISiloBuilder>? more = null)
    {
        var ports = FreePorts.Find(2);
        var host = new HostBuilder().UseOrleans(silo => silo
            .Configure<ClusterOptions>(static options => options.ClusterId = options.ServiceId = "stored")
            .ConfigureEndpoints(IPAddress.Loopback, ports[0], gatewayPort: 0)
            .UseGossipClustering(options =>
            {
                (options.BindAddress, options.Profile) = ($"127.0.0.1:{ports[1]}", GossipProfile.Local);
                options.Table = new TableOptions { Founding = TableFounding.Single, DataDirectory = directory, OperationTimeout = TimeSpan.FromMinutes(1) };
            })
            .UseGossipReminders()
            .AddGossipGrainStorage(Storage)).UseOrleans(silo => more?.Invoke(silo)).ConfigureServices(static services => services.AddGossipDistributedCache())
            .ConfigureServices(services => configure?.Invoke(services)).Build();
        try
        {
            await host.StartAsync();
            return new StoredSilo(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Creates the files of the lines that <see cref="WriteAsync"/> returned, and returns the other lines.</summary>
    public static string[] Unpack(string[] lines, string directory)
    {
        foreach (var file in lines.Where(IsFile).Select(static line => line.Split(' ')))
        {
            var path = Path.Combine(directory, file[1]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var packed = new BrotliStream(new MemoryStream(Convert.FromHexString(file[2])), CompressionMode.Decompress);
            using var target = File.Create(path);
            packed.CopyTo(target);
        }

        return [.. lines.Where(static line => !IsFile(line))];

        static bool IsFile(string line) => line.StartsWith("file ", StringComparison.Ordinal);
    }

    /// <summary>
    /// Fills a new store to its old limit with all that it can hold. Returns the lines of <see cref="DescribeAsync"/>, and one for each file.
    /// </summary>
    public static async Task<string[]> WriteAsync(string directory)
    {
        List<string> lines = [];
        await using (var silo = await StartAsync(directory))
        {
            await using var held = await silo.Node.Locks.AcquireAsync("held");
            await silo.Node.Store.SetAsync("bound", "to the lock", new SetOptions { BoundTo = held });
            await silo.FillAsync();
            for (var i = 0; i < 47; i++)
            {
                await silo.Node.Store.SetAsync($"filler/{i:00}", Filler(61_000, i)); // more than 99 % of the room
            }

            lines.AddRange(await silo.DescribeAsync(silo.Node.Store));
            await silo.Node.Store.SetAsync(Expiring, "soon", new SetOptions { TimeToLive = TimeSpan.FromSeconds(2) });
            lines.AddRange(Pack(directory, "coordination")); // as a crash leaves it, while the lock is held
        }

        return [.. lines, .. Pack(directory, "")]; // after an orderly stop, so that the next silo does not wait for this one
    }

    /// <summary>As <see cref="WriteAsync"/>, for a large store whose log ends with writes that evict.</summary>
    public static async Task<string[]> WriteLargeAsync(string directory)
    {
        string[] lines;
        await using (var silo = await StartAsync(directory))
        {
            await silo.GrowAsync();
            for (var i = 0; i < 40; i++)
            {
                await silo.Node.Store.SetAsync($"cache/own/{i}", Filler(60_000, i), new SetOptions { TimeToLive = TimeSpan.FromDays(30) });
                await silo.Cache.SetAsync($"{i}", new byte[60_000]);
            }

            lines = await silo.DescribeAsync(silo.Node.Store);
        }

        return [.. lines, .. Pack(directory, "coordination"), .. Pack(directory, "")];
    }

    /// <summary>Returns the lines of <see cref="DescribeAsync"/> for a new store, and one with its backup.</summary>
    public static async Task<string[]> WriteBackupAsync(string directory)
    {
        await using var silo = await StartAsync(directory);
        await silo.FillAsync();
        using var backup = new MemoryStream();
        await silo.Node.Store.ExportAsync(backup);
        return [.. await silo.DescribeAsync(silo.Node.Store, hasVersions: false), $"backup {Convert.ToBase64String(backup.ToArray())}"];
    }

    /// <summary>Lists the reminders, the states of grains, the locks, and all entries but <see cref="Expiring"/>.</summary>
    /// <param name="store">The store to list. From 0.15 on, the public one leaves out the entries of the library.</param>
    /// <param name="hasVersions">Whether the lines have versions and etags, which an import assigns anew.</param>
    public async Task<string[]> DescribeAsync(GossipStore store, bool hasVersions = true)
    {
        List<string> lines = [.. (await Reminders.ReadRows(0, 0)).Reminders
            .Select(row => Line($"reminder {row.GrainId} {row.ReminderName} {row.StartAt:O} {row.Period} {Version(row.ETag)}")).Order(StringComparer.Ordinal)];
        for (var i = 0; i < Grains; i++)
        {
            var state = new GrainState<List<string>>([]);
            await States.ReadStateAsync("cart", Grain(i), state);
            lines.Add($"state {Grain(i)} {Version(state.ETag)} {string.Join(',', state.State!)}");
        }

        lines.AddRange((await Node.Locks.ListAsync()).Select(static holder => Line($"lock {holder.Name} {holder.Token}")));
        lines.AddRange((await store.ListAsync()).Where(static entry => entry.Key != Expiring).Select(entry =>
            Line($"entry {entry.Key} {Version(entry.Version)} {entry.Value.Kind} {HashOf(entry.Value)}")));
        return [.. lines];

        object? Version(object? version) => hasVersions ? version : "-";

        static string HashOf(MessagePayload value) => Convert.ToHexStringLower(SHA256.HashData(value.Encoded.Span))[..8];
    }

    /// <summary>Writes far more than version 0.2 has room for, in values that it would allow.</summary>
    public async Task GrowAsync()
    {
        for (var i = 0; i < 120; i++)
        {
            await Node.Store.SetAsync($"zz/{i:000}", Filler(60_000, i));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }

    private static GrainId Grain(int number) => GrainId.Create("shop", $"{number}/eu");

    private static MessagePayload Filler(int size, int number) => MessagePayload.FromBytes(Enumerable.Repeat((byte)number, size).ToArray());

    private static string Line(FormattableString line) => line.ToString(CultureInfo.InvariantCulture);

    public static List<string> Pack(string directory, string folder) => [.. new DirectoryInfo(Path.Combine(directory, folder)).EnumerateFiles()
        .Where(static file => file.Name != "lock")
        .Select(file =>
        {
            using var source = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            using var bytes = new MemoryStream();
            using (var packed = new BrotliStream(bytes, CompressionLevel.SmallestSize))
            {
                source.CopyTo(packed);
            }

            return $"file {$"{folder}/{file.Name}".TrimStart('/')} {Convert.ToHexStringLower(bytes.ToArray())}";
        })];

    private async Task FillAsync()
    {
        await Node.Store.SetAsync("text", "Wert 鍵");
        await Node.Store.SetAsync("lasting", "for a month", new SetOptions { TimeToLive = TimeSpan.FromDays(30) });
        await Node.Store.IncrementAsync("counter", 7);
        for (var i = 0; i < Grains; i++)
        {
            var start = new DateTime(2100, 1, 1 + i, 0, 0, 0, DateTimeKind.Utc);
            await Reminders.UpsertRow(new ReminderEntry { GrainId = Grain(i), ReminderName = "daily", StartAt = start, Period = TimeSpan.FromDays(1) });
            await States.WriteStateAsync("cart", Grain(i), new GrainState<List<string>>(["book", $"pen{i}"]));
        }
    }
}
