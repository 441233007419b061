using System.Diagnostics;
using System.Globalization;
using Gossip.Tests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A pod: Gossip.NodeProgram as a process with an address of its own, and the probes that the kubelet makes of it.</summary>
internal sealed class Pod : IAsyncDisposable
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30); // the default of terminationGracePeriodSeconds
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1); // the default of timeoutSeconds

    private readonly Manifest _manifest;
    private readonly TestProcess _process;
    private readonly HttpClient _http;
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _probing;

    public Pod(Manifest manifest, string name, string address, string program, IReadOnlyDictionary<string, string> environment, Action<string> log)
    {
        (_manifest, Name, Address) = (manifest, name, address);
        Environment = environment;
        _http = new HttpClient
        {
            BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://{address}:{manifest.Readiness.Port}")),
            Timeout = ProbeTimeout,
        };
        var start = new ProcessStartInfo("dotnet", ["exec", program]) { WorkingDirectory = Path.GetDirectoryName(program) }; // as in its image
        start.Environment["ASPNETCORE_URLS"] = $"{_http.BaseAddress}";
        foreach (var (variable, value) in environment)
        {
            start.Environment[variable] = value;
        }

        _process = TestProcess.Start(start, line => log($"{name} {line}"));
        _probing = Task.Run(ProbeAsync);
    }

    public string Name { get; }

    public string Address { get; }

    public IReadOnlyDictionary<string, string> Environment { get; }

    /// <summary>Completes when the pod is ready, and fails when the kubelet would restart its container.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The first probe that failed before the pod was stopped; null when none did.</summary>
    public string? Failure { get; private set; }

    /// <summary>Gets a report of the program. Null when it does not answer.</summary>
    public async Task<T?> TryGetAsync<T>(string path, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await _http.GetFromJsonAsync<T>(path, cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Ends the pod as a scale-down or an update does.</summary>
    public async Task StopAsync()
    {
        await EndProbesAsync();
        _process.Signal("TERM");
        try
        {
            await _process.WaitForExitAsync(Grace);
        }
        catch (TimeoutException)
        {
            Failure ??= "The process did not end in time, and was killed.";
            await KillAsync();
        }
    }

    /// <summary>Ends the pod as the loss of its machine does.</summary>
    public async Task KillAsync()
    {
        await EndProbesAsync();
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await EndProbesAsync();
        await _process.DisposeAsync();
        _http.Dispose();
        _ending.Dispose();
    }

    private async Task EndProbesAsync()
    {
        await _ending.CancelAsync();
        await _probing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ProbeAsync()
    {
        // Most pods of a test end before the initial delay does. So liveness counts from the first answer, which is stricter than the kubelet.
        var start = TimeProvider.System.GetTimestamp();
        while (!await GetAsync(_manifest.Liveness))
        {
            if (TimeProvider.System.GetElapsedTime(start) > _manifest.Liveness.InitialDelay)
            {
                Fail("The silo did not start within the initial delay of the liveness probe, so the kubelet restarts the container.");
                return;
            }

            await Task.Delay(_manifest.Readiness.Period, _ending.Token);
        }

        await Task.WhenAll(ProbeLivenessAsync(), ProbeReadinessAsync());
    }

    private async Task ProbeLivenessAsync()
    {
        await FailsAsync(_manifest.Liveness);
        Fail("The liveness probe failed, so the kubelet restarts the container.");
    }

    private async Task ProbeReadinessAsync()
    {
        while (!await GetAsync(_manifest.Readiness))
        {
            await Task.Delay(_manifest.Readiness.Period, _ending.Token);
        }

        _ready.TrySetResult();
        if (!_manifest.StartsInOrder) // otherwise the first silos would be ready while they wait for the next ones, but not while they join
        {
            await FailsAsync(_manifest.Readiness);
            Fail("The readiness probe failed, so the service loses the pod.");
        }
    }

    /// <summary>Completes when a probe has failed as often in a row as the manifest allows.</summary>
    private async Task FailsAsync(Manifest.Probe probe)
    {
        for (var failures = 0; failures < probe.Failures;)
        {
            await Task.Delay(probe.Period, _ending.Token);
            failures = await GetAsync(probe) ? 0 : failures + 1;
        }
    }

    /// <summary>Probes once. Like the kubelet, the callers probe first and then wait for a period.</summary>
    private async Task<bool> GetAsync(Manifest.Probe probe)
    {
        try
        {
            using var answer = await _http.GetAsync(probe.Path, _ending.Token);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !_ending.IsCancellationRequested)
        {
            return false;
        }
    }

    private void Fail(string reason)
    {
        Failure ??= reason;
        _ready.TrySetException(new InvalidOperationException(reason));
    }
}
