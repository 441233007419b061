using Gossip.Tests;
using Gossip.Twins.Tests.Procedures;

namespace Gossip.Twins.Tests.Cards;

/// <summary>A network card.</summary>
/// <param name="Network">The first three numbers of its addresses.</param>
/// <param name="HasGateway">Whether it has the default route.</param>
/// <param name="IsShared">
/// Whether it leads to the other machines. Otherwise it has the same address on each, as Docker's bridge or Vagrant's first card.
/// </param>
internal sealed record Card(string Network, bool HasGateway = false, bool IsShared = true)
{
    /// <summary>The network of the manual's seeds.</summary>
    public static Card Seeds { get; } = new("10.77.0");
}

/// <summary>Machines with several cards. Each network is a switch, and no router connects them.</summary>
internal sealed class CardSite : IAsyncDisposable
{
    private readonly string[] _environment = ["DOTNET_hostBuilder__reloadConfigOnChange=false", $"Gossip__EncryptionKeys__0={TwinCluster.CreateKey()}"];
    private readonly Dictionary<string, string> _switches = [];
    private readonly Launcher _launcher;
    private Machine _rack = null!;
    private int _machines;
    private int _cables;

    private CardSite(string folder) => _launcher = new Launcher(folder);

    /// <summary>Creates the site. The test's arguments name the folder of its logs and disks.</summary>
    public static async Task<CardSite> CreateAsync(params object[] arguments)
    {
        var folder = Path.Combine(ProcessLog.Folder, string.Join('-', arguments));
        await NetworkTrial.SkipUnlessPossibleAsync(folder);
        var site = new CardSite(folder);
        site._rack = await Machine.CreateAsync(site._launcher, RoutedNetwork.RouterAddress);
        return site;
    }

    public async Task<ShopServer[]> AddServersAsync(int count, params Card[] cards)
    {
        var servers = new ShopServer[count];
        for (var i = 0; i < count; i++)
        {
            servers[i] = await AddServerAsync(cards);
        }

        return servers;
    }

    /// <summary>Adds a machine. Its <see cref="ShopServer.Address"/> is that of its last card.</summary>
    public async Task<ShopServer> AddServerAsync(params Card[] cards)
    {
        var number = ++_machines;
        var machine = await Machine.CreateAsync(_launcher, $"{cards[^1].Network}.{number}");
        foreach (var (index, card) in cards.Index())
        {
            await PlugAsync(machine, $"eth{index}", card, card.IsShared ? number : 15);
        }

        return new ShopServer(machine, Directory.CreateDirectory(Path.Combine(_launcher.Folder, machine.Address)).FullName, _environment);
    }

    public ValueTask DisposeAsync() => _launcher.DisposeAsync();

    private async Task PlugAsync(Machine machine, string name, Card card, int number)
    {
        var cable = $"cable{++_cables}";
        await _rack.RunScriptAsync($"ip link add {cable} up type veth peer name {name} netns {machine.Namespace}");
        if (card.IsShared)
        {
            await _rack.RunScriptAsync($"ip link set {cable} master {await SwitchOfAsync(card.Network)}");
        }

        var route = card.HasGateway ? $"ip route add default via {card.Network}.254" : "";
        await machine.RunScriptAsync($"ip address add {card.Network}.{number}/24 dev {name}; ip link set {name} up; {route}");
        await machine.WaitForCardAsync(name);
    }

    private async Task<string> SwitchOfAsync(string network)
    {
        if (!_switches.TryGetValue(network, out var name))
        {
            name = $"switch{_switches.Count}";
            _switches.Add(network, name);
            await _rack.RunScriptAsync($"ip link add {name} up type bridge");
        }

        return name;
    }
}
