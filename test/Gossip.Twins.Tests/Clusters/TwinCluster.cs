using System.Security.Cryptography;

namespace Gossip.Twins.Tests;

/// <summary>One of the two clusters of a scene: its network, Redis, silos and clients.</summary>
internal sealed class TwinCluster(TwinScene scene, Way way, string folder) : IAsyncDisposable
{
    public const int GossipPort = 11511;

    /// <summary>Firewalls and sidecars spare this port. After one refusal there, Orleans' clients lose answers for over a minute, in both twins.</summary>
    public const int GatewayPort = 30000;

    private const int Seeds = 3;
    private const int KeyBytes = 32;

    private readonly Launcher _launcher = new(Path.Combine(folder, way.ToString()));
    private readonly List<AppProcess> _history = [];
    private readonly string _key = CreateKey();
    private string _seeds = "";
    private bool _hasTable;

    public RoutedNetwork Network { get; private set; } = null!;

    public ServiceMesh Mesh { get; } = new();

    public RedisServer? Redis { get; private set; }

    /// <summary>Gets all processes that have run, in the order of their starts.</summary>
    public IReadOnlyList<AppProcess> History => _history;

    /// <summary>Gets the processes that should run.</summary>
    public IReadOnlyList<AppProcess> Processes => [.. _history.Where(static process => process.RetiredAt is null)];

    public IReadOnlyList<AppProcess> Silos => [.. Processes.Where(static process => process.Role == Role.Silo)];

    public AppProcess Clients => Processes.Last(static process => process.Role == Role.Clients);

    public bool HasMessages => way != Way.Redis;

    /// <summary>Gets the number of the round. Each round has new grains, and none is called before the first round.</summary>
    public int Round { get; private set; }

    public static string CreateKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>Starts all silos at once on an empty table, and then the clients.</summary>
    public async Task StartAsync()
    {
        Network = await RoutedNetwork.CreateAsync(_launcher, scene);
        if (way != Way.Alone)
        {
            Redis = await RedisServer.StartAsync(Network.Router);
        }

        var machines = await Task.WhenAll(Enumerable.Range(0, scene.Silos).Select(_ => AddSiloMachineAsync()));
        _seeds = string.Join(',', machines.Take(Seeds).Select(static machine => machine.Address));
        await StartAllAsync(machines, await Network.AddMachineAsync());
        _hasTable = true;
    }

    public async Task StartAllAsync(IEnumerable<Machine> silos, Machine clients)
    {
        foreach (var machine in silos)
        {
            await StartAsync(Role.Silo, machine);
        }

        await Recovery.WaitForViewsAsync(this);
        await StartAsync(Role.Clients, clients);
        await Recovery.WaitForViewsAsync(this);
    }

    public async Task<Machine> AddSiloMachineAsync()
    {
        var machine = await Network.AddMachineAsync();
        if (scene.HasSidecars)
        {
            await Mesh.AddAsync(machine);
        }

        return machine;
    }

    /// <summary>Starts a process. New seeds also apply to all later processes.</summary>
    public async Task<AppProcess> StartAsync(Role role, Machine machine, string? key = null, IEnumerable<Machine>? seeds = null)
    {
        _seeds = seeds is null ? _seeds : string.Join(',', seeds.Select(static seed => seed.Address));
        var process = await AppProcess.StartAsync(role, machine, SettingsOf(role, machine, key ?? _key));
        _history.Add(process);
        await process.SendAsync(Command.BeginRound, Round);
        return process;
    }

    public Task BeginRoundAsync()
    {
        Round++;
        return SendToAllAsync(Command.BeginRound, Round);
    }

    public Task SendToAllAsync(Command command, int number) => Task.WhenAll(Processes.Select(process => process.SendAsync(command, number)));

    /// <summary>Whether the other silos have no majority of the voters without this silo.</summary>
    public bool MajorityNeeds(AppProcess silo)
    {
        var otherVoters = Silos.Count(other => other != silo && other.View?.Voting is { IsVoter: true });
        return silo.View?.Voting is { } voting && 2 * otherVoters <= voting.Voters;
    }

    /// <summary>Lists this library's requests to declare a healthy silo dead.</summary>
    public IEnumerable<string> FindAccusations() =>
        from accuser in History
        from request in accuser.DeathRequests
        from accused in History
        where accused.View is not null && request.Line.Contains(accused.View.Address, StringComparison.Ordinal)
        where accused.WasHealthyAt(request.Time)
        select $"{accuser} against {accused}";

    public async Task<long> CountReadsAsync() => Redis is null ? _history.Sum(static process => process.Status?.Reads ?? 0) : await Redis.CountReadsAsync();

    public void Note(string text) => _launcher.Log.Add($"== {text}");

    public ValueTask DisposeAsync() => _launcher.DisposeAsync();

    /// <summary>Gets the settings of docs/orleans/production.md.</summary>
    private IEnumerable<string> SettingsOf(Role role, Machine machine, string key)
    {
        yield return $"--{nameof(Way)}={way}";
        yield return $"--Address={machine.Address}";
        yield return $"--Redis={RoutedNetwork.RouterAddress}";
        yield return $"--Gossip:EncryptionKeys:0={key}";
        var ofClients = way == Way.Redis ? scene.Detection.SettingsOfPlainClients : [];
        foreach (var setting in role == Role.Silo ? scene.Detection.Settings : ofClients)
        {
            yield return setting;
        }

        if (way != Way.Alone)
        {
            yield break;
        }

        yield return $"--Gossip:Seeds={_seeds}";
        if (role == Role.Silo)
        {
            yield return $"--Gossip:BindAddress=0.0.0.0:{GossipPort}";
            yield return $"--Gossip:Table:DataDirectory={Path.Combine(_launcher.Folder, $"data-{machine.Address}")}";
            if (!_hasTable)
            {
                yield return "--Gossip:Table:Founding=Seeds";
            }
        }
    }
}
