using Gossip.Discovery;
using Gossip.Tests.Messaging;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace Gossip.Tests.Discovery;

[Real]
public sealed class SeedSourcesTests : IDisposable
{
    private readonly LogLines _log = new();
    private readonly TestClock _clock = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Providers_are_asked_each_time_and_duplicates_are_dropped()
    {
        var second = new List<string> { "b", "a" };
        var sources = Sources(SeedProvider.From(_ => new(["a"])), SeedProvider.From(_ => new([.. second])));
        Assert.Equal(["a", "b"], await sources.QueryAsync(Token));
        second.Remove("b");
        second.Add("srv+c");
        Assert.Equal(["a", "srv+c"], await sources.QueryAsync(Token));
    }

    [Fact]
    public async Task Failed_provider_is_logged_once_and_its_last_seeds_are_kept()
    {
        var fails = false;
        var sources = Sources(
            SeedProvider.From(_ => fails ? throw new InvalidOperationException("the registry is down") : new(["a"])), SeedProvider.From(_ => new(["b"])));
        Assert.Equal(["a", "b"], await sources.QueryAsync(Token));
        fails = true;
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(["a", "b"], await sources.QueryAsync(Token));
        }

        Assert.Equal(1, _log.Count("the registry is down"));
        Assert.Equal(1, _log.Count("keeps the provider's previous seeds (1)"));
        fails = false;
        _ = await sources.QueryAsync(Token);
        Assert.Equal(1, _log.Count("has recovered"));
    }

    [Fact]
    public async Task Hung_provider_times_out_and_is_not_asked_twice()
    {
        var asked = 0;
        var answer = new TaskCompletionSource<IReadOnlyList<string>>();
        var sources = Sources(
            SeedProvider.From(_ =>
            {
                Interlocked.Increment(ref asked);
                return new(answer.Task);
            }));
        for (var i = 0; i < 2; i++)
        {
            var asking = sources.QueryAsync(Token);
            await Awaiting.UntilAsync(() => Volatile.Read(ref asked) == 1);
            await Awaiting.UntilAsync(() =>
            {
                _clock.Advance(SeedSources.WaitTimeout);
                return asking.IsCompleted;
            });
            Assert.Empty(await asking);
        }

        Assert.Equal(1, asked);
        Assert.Equal(1, _log.Count("did not answer within"));
        answer.SetResult(["a"]);
        Assert.Equal(["a"], await sources.QueryAsync(Token));
    }

    [Fact]
    public async Task Hung_provider_is_cancelled_and_asked_again()
    {
        var asked = 0;
        var sources = Sources(SeedProvider.From(async token =>
        {
            if (Interlocked.Increment(ref asked) == 1)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, token); // like a call without a timeout whose connection broke
            }

            return ["a"];
        }));
        var said = sources.QueryAsync(Token);
        await Awaiting.UntilAsync(async () =>
        {
            _clock.Advance(SeedSources.WaitTimeout);
            said = said.IsCompleted && (await said).Count == 0 ? sources.QueryAsync(Token) : said;
            return said.IsCompleted && (await said).Count == 1;
        });
        Assert.Equal(["a"], await said);
        Assert.Equal(2, asked);
    }

    [Fact]
    public async Task Invalid_seed_is_skipped_and_logged_once()
    {
        var sources = Sources(SeedProvider.From(_ => new(["a", "host:port", null!, ""])), SeedProvider.From(_ => new((IReadOnlyList<string>)null!)));
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal(["a"], await sources.QueryAsync(Token));
        }

        Assert.Equal(1, _log.Count("'host:port' is not a valid address: the port 'port' is not a number"));
        Assert.Equal(3, _log.Count("was ignored"));
    }

    [Fact]
    public async Task Seeds_above_the_limit_take_turns()
    {
        string[] seeds = [.. Enumerable.Range(0, SeedSources.MaxSeeds + 1).Select(i => $"n{i}")];
        var sources = Sources(SeedProvider.From(_ => new(seeds)));
        Assert.Equal(seeds[..^1], await sources.QueryAsync(Token));
        Assert.Equal([seeds[^1]], sources.DeferredSeeds);
        Assert.Equal([seeds[^1], .. seeds[..^2]], await sources.QueryAsync(Token));
        Assert.Equal([seeds[^2]], sources.DeferredSeeds);
        Assert.Equal(1, _log.Count("has 1025 seeds. The node tries 1024 of them at a time"));
    }

    [Fact]
    public async Task Duplicate_and_invalid_seeds_do_not_count_for_the_limit()
    {
        string[] wrong = [.. Enumerable.Repeat("host:port", SeedSources.MaxSeeds)];
        var sources = Sources(SeedProvider.From(_ => new([.. wrong, "a", " A\n", "a:11511", "b"])));
        Assert.Equal(["a", "b"], await sources.QueryAsync(Token));
        Assert.Equal(SeedSources.MaxLoggedMalformedSeeds, _log.Count("was ignored"));
        Assert.Equal(1, _log.Count("1024 seeds from a function were ignored"));
    }

    [Fact]
    public async Task Seeds_file_is_read_each_time_and_may_be_missing()
    {
        var directory = Directory.CreateTempSubdirectory("gossip-seeds-");
        try
        {
            var path = Path.Combine(directory.FullName, "seeds");
            var options = new GossipOptions { SeedsFile = path };
            Assert.True(options.HasSeedProviders);
            var sources = SeedSources.Create(options.SeedsFile, options.SeedProviders, _clock, _log);
            Assert.Empty(await sources.QueryAsync(Token));
            Assert.Equal(1, _log.Count($"the file '{path}': the file does not exist. Create it with one address per line"));

            await File.WriteAllTextAsync(path, "# the first rack\n10.0.0.1 # old\r\n\n  srv+name\n", Token);
            Assert.Equal(["10.0.0.1", "srv+name"], await sources.QueryAsync(Token));
            await File.WriteAllTextAsync(path, "# the second rack\r\n10.0.0.2\n\nhost:port", Token);
            Assert.Equal(["10.0.0.2"], await sources.QueryAsync(Token));
            Assert.Equal(1, _log.Count($"line 4 of the file '{path}' was ignored: 'host:port' is not a valid address"));
            File.Delete(path);
            Assert.Equal(["10.0.0.2"], await sources.QueryAsync(Token));

            await File.WriteAllBytesAsync(path, new byte[(1024 * 1024) + 1], Token);
            Assert.Equal(["10.0.0.2"], await sources.QueryAsync(Token));
            Assert.Equal(1, _log.Count("too many for a list of seeds"));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Environment_variable_holds_a_list_of_seeds()
    {
        var variable = $"GOSSIP_SEEDS_{Guid.NewGuid():N}";
        var sources = Sources(SeedProvider.FromEnvironment(variable));
        Assert.Empty(await sources.QueryAsync(Token));
        Environment.SetEnvironmentVariable(variable, "10.0.0.1,10.0.0.2; node-1\n[::1]:7000");
        try
        {
            Assert.Equal(["10.0.0.1", "10.0.0.2", "node-1", "[::1]:7000"], await sources.QueryAsync(Token));
        }
        finally
        {
            Environment.SetEnvironmentVariable(variable, null);
        }
    }

    [Fact]
    public async Task Reloaded_configuration_gives_new_seeds()
    {
        var configuration = new ConfigurationManager();
        configuration["Gossip:Seeds:0"] = "a";
        var sources = Sources(SeedProvider.FromConfiguration(configuration.GetSection("Gossip:Seeds")));
        Assert.Equal(["a"], await sources.QueryAsync(Token));
        configuration["Gossip:Seeds:1"] = "b";
        Assert.Equal(["a", "b"], await sources.QueryAsync(Token));
    }

    [Fact]
    public void Provider_without_a_source_throws()
    {
        Assert.Throws<ArgumentException>(() => SeedProvider.FromFile(" "));
        Assert.Throws<ArgumentException>(() => SeedProvider.FromEnvironment(""));
        Assert.Throws<ArgumentNullException>(() => SeedProvider.FromConfiguration(null!));
        Assert.Throws<ArgumentNullException>(() => SeedProvider.From(null!));
    }

    public void Dispose() => _log.Dispose();

    private SeedSources Sources(params ISeedProvider[] providers) => new(providers, _clock, _log);
}
