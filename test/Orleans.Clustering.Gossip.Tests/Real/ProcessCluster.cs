using Gossip.SiloProgram.Table;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Silos in processes of their own, with the options as they are shipped. Each starts again with the ports and the directory that it had.</summary>
internal sealed class ProcessCluster : IAsyncDisposable
{
    private const int Seeds = 3;

    /// <summary>The timeout of every wait. It is longer than the 60 s after which a silo that cannot start gives up.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(150);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-silos-");
    private readonly List<SiloProcess> _started = [];
    private readonly SiloProcess[] _silos;

    private ProcessCluster(int silos, bool isDurable, Func<SiloSettings, SiloSettings> configure)
    {
        var addresses = Array.ConvertAll(FreePorts.Find(silos), static port => $"127.0.0.1:{port}");
        var cluster = $"{Guid.NewGuid():N}";
        _silos = [.. addresses.Select((address, i) => Start(configure(
            new SiloSettings($"silo-{i}", cluster, FreePorts.FindConsecutive(1), FreePorts.FindConsecutive(1), address, [.. addresses.Take(Seeds)])
            {
                DataDirectory = isDurable ? Path.Combine(_directory.FullName, $"{i}") : null,
            })))];
    }

    public IReadOnlyList<SiloProcess> Silos => _silos;

    /// <summary>The silos whose processes run.</summary>
    public IEnumerable<SiloProcess> Running => _silos.Where(static silo => !silo.Process.HasExited);

    /// <summary>Starts all silos at once, and waits until all believe that all are active.</summary>
    public static async Task<ProcessCluster> StartAsync(int silos, bool isDurable = false, Func<SiloSettings, SiloSettings>? configure = null)
    {
        var cluster = new ProcessCluster(silos, isDurable, configure ?? (static settings => settings));
        try
        {
            await cluster.AwaitAsync(
                report => report.Active == silos && report.Acceptors == (silos < 3 ? 1 : silos < 9 ? 3 : 5) && report.Diagnosis.Length == 0);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the report of each running silo is as wanted.</summary>
    public Task AwaitAsync(Predicate<SiloReport> condition) => WithinAsync(token => Task.WhenAll(Running.Select(silo => silo.WhenAsync(condition, token))));

    /// <summary>Kills silos at the same moment. Returns the time until every other silo sees all of them as dead.</summary>
    public async Task<TimeSpan> KillAsync(params SiloProcess[] victims)
    {
        var addresses = await Task.WhenAll(victims.Select(static silo => silo.ReportAsync(TestContext.Current.CancellationToken)));
        var start = DateTimeOffset.UtcNow;
        await Task.WhenAll(victims.Select(static silo => silo.KillAsync()));
        var times = Array.Empty<DateTimeOffset>();
        await WithinAsync(async token => times = await Task.WhenAll(
            from silo in Running from victim in addresses select silo.WhenDeadAsync(victim.Silo, token)));
        return times.Max() - start;
    }

    /// <summary>Starts a silo again that was killed.</summary>
    public SiloProcess StartAgain(SiloProcess killed)
    {
        var index = Array.IndexOf(_silos, killed);
        return _silos[index] = Start(killed.Settings);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(static silo => silo.Process.DisposeAsync().AsTask()));
        _directory.Delete(recursive: true);
    }

    private SiloProcess Start(SiloSettings settings)
    {
        var silo = new SiloProcess(settings);
        _started.Add(silo);
        return silo;
    }

    private async Task WithinAsync(Func<CancellationToken, Task> wait)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        patience.CancelAfter(Patience);
        try
        {
            await wait(patience.Token);
        }
        catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
        {
            Assert.Fail(
                $"What was waited for did not come within {Patience}.\n"
                + $"{string.Join('\n', Running.Select(static silo => $"{silo.Settings.Name}: {silo.Process.Output}"))}");
        }
    }
}
