using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Plays a scene in our cluster and in its control at the same time, and prints each round.</summary>
internal sealed class TwinRun(string name, TwinScene scene)
{
    /// <summary>Starts take most of the processor time. Too many at once would starve the scenes that play.</summary>
    private static readonly SemaphoreSlim Starting = new(Environment.ProcessorCount);

    private readonly string _folder = Path.Combine(LogFolder, name);
    private readonly List<string> _failures = [];

    /// <summary>Gets a folder of this process alone, so that several can run side by side.</summary>
    public static string LogFolder { get; } = Path.Combine(RepositoryFile.Folder, "artifacts", "test-results", "logs", $"twins-{Environment.ProcessId}");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Returns the report of a failure, or null.</summary>
    public async Task<string?> RunAsync()
    {
        try
        {
            await PlayAsync();
        }
        catch (Exception e) when (!Token.IsCancellationRequested)
        {
            // The other scenes play on.
            _failures.Add(e.ToString());
            Print(e.Message);
        }

        if (_failures.Count == 0)
        {
            Print("passed");
            return null;
        }

        var repeat = $"To repeat it: {TwinTests.ScenesVariable}={scene} .ci/run twins";
        Print($"FAILED. {repeat}");
        return string.Join("\n  ", [$"{name} failed. Its logs are in {_folder}", .. _failures, repeat]);
    }

    private async Task PlayAsync()
    {
        await using var ours = new TwinCluster(scene, scene.Way, _folder);
        await using var control = new TwinCluster(scene, Way.Redis, _folder);
        await StartAsync(ours, control);
        foreach (var fault in scene.Faults.Prepend(new Fault(FaultKind.Start)))
        {
            var areIntact = await PlayRoundAsync(fault, new ClusterRound(ours, fault), new ClusterRound(control, fault));
            if (!areIntact)
            {
                Print("ends here, because a twin is damaged");
                return;
            }
        }
    }

    private async Task StartAsync(TwinCluster ours, TwinCluster control)
    {
        await Starting.WaitAsync(Token);
        try
        {
            Print($"plays {scene}");
            await Task.WhenAll(ours.StartAsync(), control.StartAsync());
        }
        finally
        {
            Starting.Release();
        }
    }

    /// <summary>Returns whether both twins can take a further fault.</summary>
    private async Task<bool> PlayRoundAsync(Fault fault, ClusterRound ours, ClusterRound control)
    {
        var start = Protocol.Now;
        await Task.WhenAll(ours.PrepareAsync(), control.PrepareAsync());
        await Task.WhenAll(ours.PlayAsync(), control.PlayAsync());
        var results = await Task.WhenAll(ours.FinishAsync(), control.FinishAsync());
        var ourResult = results[0];
        var controlResult = results[1];

        Print($"{fault} took {(Protocol.Now - start).TotalSeconds:0} s. Ours: {ourResult}. Control: {controlResult}.");
        foreach (var finding in TwinComparison.Compare(scene, fault, ourResult, controlResult))
        {
            Print($"{fault} {finding}");
            if (finding.Ruling == Ruling.Failure)
            {
                _failures.Add($"{fault} {finding}");
            }
        }

        return ourResult.IsIntact && controlResult.IsIntact;
    }

    private void Print(string text) => TestContext.Current.SendDiagnosticMessage($"{name}: {text}");
}
