using System.Globalization;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>The private network of one test. Between its machines, only Orleans' ports are open at first.</summary>
internal sealed class ShopSite : IAsyncDisposable
{
    // Each watcher of settings would take one of the machine's few instances of inotify.
    private readonly List<string> _environment = ["DOTNET_hostBuilder__reloadConfigOnChange=false"];
    private readonly Launcher _launcher;
    private RoutedNetwork _network = null!;
    private RedisServer _redis = null!;

    private ShopSite(string folder) => _launcher = new Launcher(folder);

    public string Folder => _launcher.Folder;

    /// <summary>Creates the network. The test's arguments name the folder of its logs.</summary>
    public static async Task<ShopSite> CreateAsync(params object[] arguments)
    {
        var folder = Path.Combine(ProcessLog.Folder, string.Join('-', arguments));
        await NetworkTrial.SkipUnlessPossibleAsync(folder);
        var site = new ShopSite(folder);
        site._network = await RoutedNetwork.CreateAsync(site._launcher);
        await site.ChangeFirewallAsync(
            "table ip site { chain forward { type filter hook forward priority 0; policy drop; "
            + "ct state established,related accept; tcp dport { 11111, 30000 } accept; }; }");
        return site;
    }

    /// <summary>Opens the gossip port, and gives the key to all processes that start later.</summary>
    public Task OpenPortAndDistributeKeyAsync()
    {
        _environment.Add($"Gossip__EncryptionKeys__0={TwinCluster.CreateKey()}");
        return ChangeFirewallAsync($"add rule ip site forward th dport {TwinCluster.GossipPort} accept");
    }

    public async Task StartRedisAsync()
    {
        SetDatabase(RoutedNetwork.RouterAddress);
        _redis = await RedisServer.StartAsync(_network.Router);
    }

    public Task<StoredState[]> ReadStatesAsync() => _redis.ReadStatesAsync();

    /// <summary>Checks that Redis has each confirmed write of the counters once. A call that has failed may have written too.</summary>
    /// <remarks>It asks no grain, because Orleans can leave a second activation with an old count until that one writes.</remarks>
    public async Task ExpectAllWritesAsync(IReadOnlyList<CallReport> reports)
    {
        Assert.Empty(reports.SelectMany(static report => report.Setbacks));
        var confirmed = reports.Sum(static report => report.Increments);
        var failed = reports.Sum(static report => report.Failures.Length);
        var counters = Array.FindAll(await ReadStatesAsync(), static state => state.GrainType == "counter");
        var stored = counters.Sum(static state => int.Parse(state.Json, CultureInfo.InvariantCulture));
        Assert.InRange(stored, confirmed, confirmed + failed);
    }

    public async Task StartAzuriteAsync() => SetDatabase(await AzuriteServer.StartAsync(_network.Router));

    public async Task<ShopServer> AddServerAsync()
    {
        var machine = await _network.AddMachineAsync();
        return new ShopServer(machine, Directory.CreateDirectory(Path.Combine(Folder, machine.Address)).FullName, _environment);
    }

    public Task<ShopServer[]> AddServersAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(_ => AddServerAsync()));

    /// <summary>Adds a further program to a server's machine. It has its own folder, and the ports that are higher by <paramref name="number"/>.</summary>
    public async Task<ShopServer> AddProgramAsync(ShopServer server, int number)
    {
        var (gossipPort, siloPort, gatewayPort) = (TwinCluster.GossipPort + number, 11111 + number, 30000 + number);
        await ChangeFirewallAsync($"add rule ip site forward th dport {{ {gossipPort}, {siloPort}, {gatewayPort} }} accept");
        string[] ports =
        [
            $"Gossip__BindAddress=0.0.0.0:{gossipPort}", $"Orleans__Endpoints__SiloPort={siloPort}", $"Orleans__Endpoints__GatewayPort={gatewayPort}",
        ];
        return server.Beside(Directory.CreateDirectory(Path.Combine(Folder, $"{server.Address}-{number}")).FullName, ports);
    }

    /// <summary>Moves the disks of stopped servers to machines with new addresses.</summary>
    public Task<ShopServer[]> MoveDisksAsync(ShopServer[] servers) =>
        Task.WhenAll(servers.Select(async server => server.MoveTo(await _network.AddMachineAsync())));

    /// <summary>Drops all packets between a group and the other machines.</summary>
    public Task CutOffAsync(ShopServer[] group)
    {
        var addresses = $"{{ {string.Join(", ", group.Select(static server => server.Address))} }}";
        var rules = $"ip saddr {addresses} ip daddr != {addresses} drop; ip daddr {addresses} ip saddr != {addresses} drop;";
        return ChangeFirewallAsync($"table ip cut {{ chain forward {{ type filter hook forward priority 0; {rules} }}; }}");
    }

    public Task HealAsync() => ChangeFirewallAsync("delete table ip cut");

    public ValueTask DisposeAsync() => _launcher.DisposeAsync();

    private void SetDatabase(string connectionString) => _environment.Add($"ConnectionStrings__{ShopProtocol.Database}={connectionString}");

    private async Task ChangeFirewallAsync(string command) => await _network.Router.RunAsync("nft", command);
}
