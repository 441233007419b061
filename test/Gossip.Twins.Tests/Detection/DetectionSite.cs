using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>What the callers have suffered from lost machines.</summary>
/// <param name="Dead">The time until all other silos have listed the lost ones as dead.</param>
/// <param name="Silos">The time until all grains have answered each silo.</param>
/// <param name="Clients">The time until all grains have answered each client.</param>
internal sealed record Healing(TimeSpan Dead, TimeSpan Silos, TimeSpan Clients)
{
    public override string ToString() =>
        $"dead after {Dead.TotalSeconds:0.0} s, silos healed after {Silos.TotalSeconds:0.0} s, clients after {Clients.TotalSeconds:0.0} s";
}

/// <summary>A cluster with a <see cref="DetectionSetup"/>, whose silos and clients keep calling.</summary>
internal sealed class DetectionSite(string name, TwinScene scene) : IAsyncDisposable
{
    /// <summary>Starts take most of the processor time. Several at once would starve the clusters that are being measured.</summary>
    private static readonly SemaphoreSlim Starting = new(1);

    /// <summary>How long a cluster is watched after a fault. A vote or a probe of Orleans may still be on its way.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(8);

    public TwinCluster Cluster { get; } = new(scene, scene.Way, Path.Combine(TwinRun.LogFolder, name));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async Task StartAsync()
    {
        await NetworkTrial.SkipUnlessPossibleAsync(TwinRun.LogFolder);
        await Starting.WaitAsync(Token);
        try
        {
            await Cluster.StartAsync();
            await BeginRoundAsync();
        }
        finally
        {
            Starting.Release();
        }
    }

    /// <summary>Activates new grains on all running silos.</summary>
    public async Task BeginRoundAsync()
    {
        await Cluster.BeginRoundAsync();
        await Recovery.WaitForCallsAsync(Cluster, Protocol.Now + TimeSpan.FromSeconds(1));
    }

    /// <summary>Begins rounds until a silo has one of the grains that clients call.</summary>
    public async Task GiveGrainsToAsync(AppProcess silo)
    {
        while (!silo.View!.Activations.Any(activation => activation.Round == Cluster.Round && Protocol.IsCalledByClients(activation.Grain)))
        {
            await BeginRoundAsync();
        }
    }

    /// <summary>Lets machines vanish, and waits until all callers work again.</summary>
    public async Task<Healing> LoseAsync(params AppProcess[] victims)
    {
        Cluster.Note($"{string.Join<AppProcess>(" and ", victims)} lost");
        var start = Protocol.Now;
        await Task.WhenAll(victims.Select(static victim => victim.Machine.RunAsync("ip", "address", "flush", "dev", "eth0")));
        var lost = Protocol.Now;
        await Task.WhenAll(victims.Select(static victim => victim.EndAsync("KILL")));
        var silos = FindRecoveryAsync(Cluster.Silos, lost);
        var clients = FindRecoveryAsync([Cluster.Clients], lost);
        await Recovery.WaitForViewsAsync(Cluster);
        var dead = Protocol.Now;
        return new Healing(dead - start, await silos - start, await clients - start);
    }

    /// <summary>Plays a fault against one silo. Returns whether it is still active afterwards.</summary>
    public async Task<bool> SurvivesAsync(FaultKind kind, int seconds, AppProcess victim)
    {
        var fault = new Fault(kind, seconds, Cluster.Silos.ToList().IndexOf(victim));
        Cluster.Note($"{fault} begins");
        await new FaultPlayer(Cluster, fault).PlayAsync();
        await Task.Delay(Aftermath, Token);
        return !victim.Process.HasExited && !IsDeclaredDead(victim);
    }

    public bool IsDeclaredDead(AppProcess silo) =>
        Cluster.Silos.Any(other => other != silo && other.View is { } view && !view.Active.Contains(silo.View!.Address));

    /// <summary>Fails if a silo that no fault has ended has exited, or if this library has voted against one.</summary>
    public async Task AssertNoHarmAsync(string during)
    {
        await Task.Delay(Aftermath, Token);
        var exited = Cluster.Processes.Where(static process => process.Process.HasExited).Select(static process => $"{process} has exited");
        List<string> harms = [.. exited, .. Cluster.FindAccusations()];
        Assert.True(harms.Count == 0, $"{name}, {during}: {string.Join(", ", harms)}. The logs are in {TwinRun.LogFolder}");
        await Recovery.WaitForGrainsAsync(Cluster, Protocol.Now);
        Print($"no harm {during}");
    }

    public void Print(string text) => TestContext.Current.SendDiagnosticMessage($"{name}: {text}");

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    /// <summary>Gets the time at which the last caller has had its first success with calls that began after the loss.</summary>
    private static async Task<TimeSpan> FindRecoveryAsync(IReadOnlyList<AppProcess> callers, TimeSpan lost)
    {
        Dictionary<(AppProcess, int), TimeSpan> successes = [];
        await Recovery.WaitAsync(Look);
        return successes.Values.Max();

        string? Look()
        {
            string? trouble = null;
            foreach (var process in callers)
            {
                foreach (var (index, traffic) in process.Status!.Traffic.Index())
                {
                    if (traffic.CallsWorked > lost)
                    {
                        successes.TryAdd((process, index), traffic.CallsResumed);
                    }
                    else
                    {
                        trouble = $"grain calls of {process} fail: {traffic.CallError}";
                    }
                }
            }

            return trouble;
        }
    }
}
