using System.Diagnostics.CodeAnalysis;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.World;

/// <summary>One run of an application: a host with a node, from its start until its stop or crash.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The node disposes its transport, and the token source has no timer.")]
internal sealed class NodeProcess : IHostLifetime
{
    private readonly NodeWorld _world;
    private readonly IHost _host;
    private readonly ProcessTransport _transport;
    private readonly CancellationTokenSource _crashed = new();
    private readonly TaskCompletionSource _mustEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public NodeProcess(NodeWorld world, int machine, SimulatedDisk? disk, Action<GossipOptions> configure, Action<IServiceCollection>? addServices = null)
    {
        (_world, Machine, Disk, StartedAt) = (world, machine, disk, world.Time.Now);
        Time = new ProcessTime(world.Time, () => world.ClockSkews.GetValueOrDefault(machine));
        _transport = new ProcessTransport(world.Network, machine, Time);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime>(this).AddSingleton<ILoggerFactory>(new ProcessLog(world, this)).AddGossip(options =>
        {
            (options.ClusterName, options.BindAddress, options.Network) =
                ("simulated", world.Network.IsLaptop ? null : $"{_transport.LocalEndpoint}", _transport);
            options.Machine = new SimulatedMachine(
                Time,
                world.Random.NextUInt64(),
                (store, isOpening) => disk!.WaitAsync(store, isOpening, Time, _crashed.Token),
                _transport,
                (port, token) => world.Network.CheckPortAsync(_transport, port, token))
            {
                Name = $"n{machine}",
                IsServer = true,
            };
            configure(options);
            options.Table?.DataDirectory = disk?.Folder;
            (_transport.StreamOnly, _transport.Listens) = (options.TcpOnly || options.Client, !options.Client);
        });
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan); // it counts real time
        builder.Services.AddHostedService(services => new CrashableStop(services.GetRequiredService<GossipNode>()));
        builder.Services.AddHealthChecks().RequireGossipQuorum();
        addServices?.Invoke(builder.Services);
        world.Bug?.Invoke(builder.Services);
        _host = builder.Build();
        Node = Get<GossipNode>();
        world.Processes.Add(this);
        world.Watch(Ended = world.IsOver ? Task.CompletedTask : Task.Run(LiveAsync));
    }

    public int Machine { get; }

    public SimulatedDisk? Disk { get; }

    public ProcessTime Time { get; }

    public GossipNode Node { get; }

    /// <summary>The ids of the events that the node has logged.</summary>
    public List<int> Logged { get; } = [];

    public TimeSpan StartedAt { get; }

    /// <summary>When the host's start returned, or null.</summary>
    public TimeSpan? RunningSince { get; private set; }

    /// <summary>Whether the start may fail, as that of a copy does. Otherwise a failure ends the run.</summary>
    public bool MayBeRefused { get; set; }

    /// <summary>Why the start has failed, or null.</summary>
    public GossipException? Refusal { get; private set; }

    /// <summary>Whether the process has crashed or has been asked to stop.</summary>
    public bool IsEnding => _mustEnd.Task.IsCompleted;

    public bool HasCrashed => _crashed.IsCancellationRequested;

    public bool IsRunning => RunningSince is not null && !IsEnding;

    /// <summary>Whether the node has stopped by itself, because another process has its identity. Its host runs on.</summary>
    public bool HasYielded => Node.RuntimeOrNull?.Failure is TableStoreException;

    /// <summary>Completes when the process has released its address and its files.</summary>
    public Task Ended { get; }

    public T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    public async Task<HealthReportEntry> CheckHealthAsync() =>
        (await Get<HealthCheckService>().CheckHealthAsync(static check => check.Name == "gossip")).Entries["gossip"];

    public Task PassAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    public Task StopAsync()
    {
        _mustEnd.TrySetResult();
        return Ended;
    }

    /// <summary>Ends the process at once. None of its later packets or votes has an effect.</summary>
    public void Crash()
    {
        _transport.Unplug();
        _mustEnd.TrySetResult();
        _crashed.Cancel();
        Time.Resume();
    }

    public override string ToString() => $"n{Machine}";

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task LiveAsync()
    {
        try
        {
            await _host.StartAsync(_crashed.Token);
            RunningSince = _world.Time.Now;
            await _mustEnd.Task;
            await Time.Running;
            await _host.StopAsync(_crashed.Token);
        }
        catch (Exception) when (HasCrashed)
        {
            // A real process would not have got so far.
        }
        catch (GossipException e) when (MayBeRefused && RunningSince is null)
        {
            Refusal = e;
            _world.Log($"{this}", $"does not start: {e.Message}");
            _mustEnd.TrySetResult();
        }
        catch (TableStoreException e) when (RunningSince is null)
        {
            throw new ViolationException("starts", $"{this} does not start: {e.Message}");
        }

        await Node.StopAsync(_crashed.Token);
        await ((IAsyncDisposable)_host).DisposeAsync();
        _transport.Unplug();
        Disk?.TearWrites();
    }
}
