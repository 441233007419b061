using Gossip.Tests;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The sample's manifest of a StatefulSet, with silos in processes as pods. Nothing else runs beside them.</summary>
[Collection(SamplesAlone.Name)]
[Long]
[Full]
public sealed class StatefulSetTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Table_survives_updates_scaling_and_losses_of_a_StatefulSet(bool startsInOrder)
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Each pod needs an address of its own, which only Linux has without configuration.");
        var manifest = Manifest.Read(startsInOrder);
        await using var pods = new StatefulSet(manifest);
        await pods.CreateAsync();
        var table = await pods.SettleAsync(hasAllVoters: true);

        await StepAsync("rolling update", pods.UpdateAsync());
        await StepAsync("up to five", pods.ScaleAsync(manifest.Replicas + 2));
        if (!startsInOrder) // the order matters only where several pods start
        {
            await StepAsync("loss of a node with its volume", pods.LoseVolumeAsync(0));
            await StepAsync("loss of another one", pods.LoseVolumeAsync(1));
        }

        // A voter that left may return, so it is not replaced for a minute. The table works without it.
        await StepAsync("back to three", pods.ScaleAsync(manifest.Replicas), hasAllVoters: false);
        await StepAsync("power failure", pods.LoseAllAsync(), hasAllVoters: false);
        await pods.ScaleAsync(0);
        await StepAsync("up again from none", pods.ScaleAsync(manifest.Replicas), hasAllVoters: false);

        async Task StepAsync(string name, Task step, bool hasAllVoters = true)
        {
            var start = TimeProvider.System.GetTimestamp();
            await step;
            Assert.Equal(table, await pods.SettleAsync(hasAllVoters));
            TestContext.Current.SendDiagnosticMessage($"{name}: {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0} s");
        }
    }
}
