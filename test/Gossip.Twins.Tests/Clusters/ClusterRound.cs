using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Observes one cluster through one fault and its recovery.</summary>
internal sealed class ClusterRound(TwinCluster cluster, Fault fault)
{
    /// <summary>How long a cluster is watched at least after a fault. A vote or a probe of Orleans may still be on its way.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(6);

    private long _earlierReads;
    private TimeSpan? _deadAfter;
    private TroubleException? _trouble;
    private string? _messageTrouble;
    private SilenceCheck? _silence;

    /// <summary>Activates the grains of this round.</summary>
    public async Task PrepareAsync()
    {
        await cluster.BeginRoundAsync();
        await UnlessTroubledAsync(() => Recovery.WaitForCallsAsync(cluster, Protocol.Now));
    }

    public async Task PlayAsync()
    {
        _earlierReads = await cluster.CountReadsAsync();
        await UnlessTroubledAsync(SufferAsync);
    }

    /// <summary>Call this when both twins have played, so that their reads cover the same time.</summary>
    public async Task<RoundResult> FinishAsync()
    {
        // This twin may have waited long for the other.
        await UnlessTroubledAsync(() => Recovery.WaitForViewsAsync(cluster));
        var reads = await cluster.CountReadsAsync();
        Assert.True(reads > 0, "Not even the start has read the table, so reads are not counted.");
        await UnlessTroubledAsync(ReadTableAsync);

        var activations = cluster.History.SelectMany(static process => process.View?.Activations ?? []);
        return new RoundResult
        {
            Lost = [.. cluster.Processes.Where(static process => process.Process.HasExited).Select(static process => process.ToString())],
            Votes = [.. FindVotes().Distinct()],
            Accusations = [.. cluster.FindAccusations().Distinct()],
            Overlap = TwinComparison.LongestOverlap(activations.Where(activation => activation.Round == cluster.Round)),
            DeadAfter = _deadAfter,
            Trouble = _trouble?.Message,
            MessageTrouble = _messageTrouble,
            FailedJobs = [.. FindFailedJobs()],
            CallsToSilent = [.. _silence?.FindCallsToSilent() ?? []],
            Reads = reads - _earlierReads,
            HasLostMajority = _trouble is LostMajorityException,
        };
    }

    private async Task SufferAsync()
    {
        cluster.Note($"{fault} begins");
        _silence = SilenceCheck.Applies(cluster, fault) ? new SilenceCheck(cluster, fault) : null;
        await (_silence?.BeginAsync() ?? Task.CompletedTask);
        var player = new FaultPlayer(cluster, fault);
        await player.PlayAsync();
        _deadAfter = player.DeadAfter;
        cluster.Note($"{fault} has ended");
        await Recovery.WaitForViewsAsync(cluster);
        var calm = Protocol.Now + Aftermath;
        await Recovery.WaitForCallsAsync(cluster, calm);
        cluster.Note("all calls work");
        if (cluster.HasMessages)
        {
            await (_silence?.WaitForReturnAsync() ?? Task.CompletedTask);
            await CheckMessagesAsync(calm);
        }
    }

    private async Task CheckMessagesAsync(TimeSpan after)
    {
        try
        {
            await Recovery.WaitForMessagesAsync(cluster, after);
        }
        catch (TroubleException e)
        {
            await Recovery.WaitForCallsAsync(cluster, Protocol.Now);
            _messageTrouble = e.Message;
        }
    }

    private async Task ReadTableAsync()
    {
        var reader = Recovery.Running(cluster.Silos)[0];
        await reader.SendAsync(Command.ReadTable, cluster.Round);
        await Recovery.WaitAsync(() => reader.View?.Table?.Round == cluster.Round ? null : $"{reader} cannot read the table");
    }

    private IEnumerable<string> FindFailedJobs() =>
        from silo in cluster.Silos
        from burst in silo.BurstsOf(cluster.Round)
        where burst.Failed > 0
        select $"{burst.Failed} {burst.Kind} jobs of {silo} ({burst.Error})";

    private IEnumerable<string> FindVotes() =>
        from reader in cluster.Silos
        from vote in reader.View?.Table?.Votes ?? []
        where cluster.Silos.Any(healthy => healthy.View?.Address == vote.Suspect)
        select $"{vote.Voter} against {vote.Suspect} at {vote.Time:HH:mm:ss.f}";

    private async Task UnlessTroubledAsync(Func<Task> step)
    {
        if (_trouble is not null)
        {
            return;
        }

        try
        {
            await step();
        }
        catch (TroubleException e)
        {
            _trouble = e;
        }
    }
}
