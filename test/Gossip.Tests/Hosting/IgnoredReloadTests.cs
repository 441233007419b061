using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.Tests.Hosting;

[Real]
public sealed class IgnoredReloadTests
{
    /// <summary>A setting whose warning shows that the checks of earlier reloads have run.</summary>
    private const string Marker = "Orleans:Clustering:Metadata";

    private readonly IConfigurationRoot _configuration;
    private readonly RefilledProvider _refilled = new();

    public IgnoredReloadTests() => _configuration = new ConfigurationBuilder().Add(_refilled).AddInMemoryCollection().Build();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Gossip:Tags", "AddTagAsync")]
    [InlineData("Gossip:Tags:0", "AddTagAsync")]
    [InlineData("Orleans:Clustering:Tags:0", "AddTagAsync")]
    [InlineData("Gossip:Metadata:role", "SetMetadataAsync")]
    public async Task Changed_setting_warns_once_and_names_the_call(string key, string call)
    {
        _configuration[key] = "web";
        var log = new LogLines();
        await using var services = Build(log);
        services.GetRequiredService<GossipNode>();

        Reload(key, "gpu");
        await Awaiting.UntilAsync(() => log.Count(call) == 1);
        Reload(key, "batch");
        await AwaitChecksAsync(log);

        Assert.Equal(2, log.Count("does not read it again"));
    }

    [Fact]
    public async Task Program_that_applies_the_change_gets_no_warning()
    {
        _configuration["Gossip:Tags"] = "web,api";
        _configuration["Gossip:Metadata:weight"] = "1";
        _configuration["Gossip:Metadata:role"] = "main";
        var log = new LogLines();
        await using var services = Build(log);
        var node = services.GetRequiredService<GossipNode>();
        await node.StartAsync(Token);

        await node.SetMetadataAsync("weight", 5, Token);
        await node.AddTagAsync("gpu", Token);
        await node.RemoveTagAsync("web", Token);
        Reload("Gossip:Metadata:weight", "5");
        Reload("Gossip:Tags", "api, gpu");
        await AwaitChecksAsync(log);

        Assert.Equal(1, log.Count("does not read it again"));
    }

    /// <summary>A provider may hold its lock while it announces, and the code that reloads must not pay for our read.</summary>
    [Fact]
    public async Task Configuration_is_not_read_by_the_thread_that_announces_a_reload()
    {
        var log = new LogLines();
        await using var services = Build(log);
        services.GetRequiredService<GossipNode>();

        _refilled.Readers.Clear();
        Reload("Gossip:Tags", "gpu");

        Assert.DoesNotContain(Environment.CurrentManagedThreadId, _refilled.Readers);
        await log.FirstAsync("AddTagAsync");
    }

    [Fact]
    public async Task Failed_read_ends_neither_the_process_nor_later_checks()
    {
        var log = new LogLines();
        await using var services = Build(log);
        var node = services.GetRequiredService<GossipNode>();

        _refilled.IsRefilling = true;
        Reload("Gossip:Tags", "gpu");
        await log.FirstAsync("could not be read");

        _refilled.IsRefilling = false;
        Reload("Gossip:Tags", "gpu");
        await log.FirstAsync("AddTagAsync");
        Assert.Null(node.FatalError);
    }

    private ServiceProvider Build(LogLines log) => new ServiceCollection()
        .AddSingleton<IConfiguration>(_configuration)
        .AddSingleton<ILoggerFactory>(log)
        .AddGossip(static options => options.BindAddress = LocalCluster.NewAddress())
        .BuildServiceProvider();

    private void Reload(string key, string value)
    {
        _configuration[key] = value;
        _configuration.Reload();
    }

    private Task AwaitChecksAsync(LogLines log)
    {
        Reload($"{Marker}:marker", "set");
        return Awaiting.UntilAsync(() => log.Count(Marker) == 1);
    }

    /// <summary>A provider that changes its data in place, which fails each enumeration meanwhile.</summary>
    private sealed class RefilledProvider : ConfigurationProvider, IConfigurationSource
    {
        public bool IsRefilling { get; set; }

        public ConcurrentQueue<int> Readers { get; } = new();

        public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            Readers.Enqueue(Environment.CurrentManagedThreadId);
            return IsRefilling ? throw new InvalidOperationException("Collection was modified.") : base.GetChildKeys(earlierKeys, parentPath);
        }
    }
}
