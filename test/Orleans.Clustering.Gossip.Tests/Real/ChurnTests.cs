using Gossip.Tests;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests rolling restarts of silos while grains are called.</summary>
[Long]
[Full]
public sealed class ChurnTests
{
    private const int Grains = 200;
    private const int Callers = 4;

    /// <summary>The pause of a caller before it retries a failed call.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How many answers each caller gets before the next silo stops. One may be old, one may belong to a call that
    /// was in progress, and one belongs to a call that began after the restart.
    /// </summary>
    private const int Rounds = 3;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rolling_restart_of_five_silos_fails_no_call_twice(bool distributedDirectory)
    {
        await using var cluster = await SiloCluster.StartAsync(
            5,
            silo => Directory(silo, distributedDirectory),
            configureClient: static client => client.Configure<ClientMessagingOptions>(static options => options.ResponseTimeout = TimeSpan.FromSeconds(5)));
        await cluster.AwaitActiveAsync(5);
        await cluster.CallAsync(0, Grains);
        using var stop = new CancellationTokenSource();
        var (calls, again, failed) = (0, 0, 0);
        var answered = Enumerable.Range(0, Callers).Select(static _ => new SemaphoreSlim(0, 1)).ToArray();
        var calling = Enumerable.Range(0, Callers).Select(caller => Task.Run(async () =>
        {
            for (var key = caller; !stop.IsCancellationRequested; key = (key + Callers) % Grains)
            {
                Interlocked.Increment(ref calls);
                if (!await TryAsync(cluster, key))
                {
                    Interlocked.Increment(ref again);
                    await Task.Delay(Pause);
                    Interlocked.Add(ref failed, await TryAsync(cluster, key) ? 0 : 1);
                }

                if (answered[caller].CurrentCount == 0)
                {
                    answered[caller].Release();
                }
            }
        })).ToArray();

        foreach (var silo in cluster.Test.Silos.ToArray())
        {
            await cluster.Test.RestartSiloAsync(silo);
            await cluster.AwaitActiveAsync(5);
            foreach (var caller in Enumerable.Repeat(answered, Rounds).SelectMany(static callers => callers))
            {
                await caller.WaitAsync(TestContext.Current.CancellationToken);
            }
        }

        await stop.CancelAsync();
        await Task.WhenAll(calling);
        TestContext.Current.SendDiagnosticMessage($"{calls} calls, {again} were made again, {failed} failed");
        Assert.True(calls > 100, $"only {calls} calls");
        Assert.Equal(0, failed);
    }

    private static async Task<bool> TryAsync(SiloCluster cluster, int key)
    {
        try
        {
            return await cluster.Client.GetGrain<IEchoGrain>(key).EchoAsync(key) == key;
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            return false;
        }
    }

    private static void Directory(ISiloBuilder silo, bool distributed)
    {
        if (distributed)
        {
#pragma warning disable ORLEANSEXP003 // It is an experiment of Orleans, and needs of a table more than the older one does.
            silo.AddDistributedGrainDirectory();
#pragma warning restore ORLEANSEXP003
        }
    }
}
