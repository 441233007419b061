using System.Collections.Concurrent;
using Orleans.Runtime.Placement;

namespace Gossip.SiloProgram.Twins;

/// <summary>Gives many jobs at once to all silos, including its own: as messages, or in the control as grain calls.</summary>
internal sealed class BurstSender(IGrainFactory grains, IClusterMembershipService membership, IGossipMessaging? messaging = null)
{
    private readonly ConcurrentQueue<Burst> _ended = new();

    public Burst[] Ended => [.. _ended];

    public Task SendQuickAsync(int round, int count) =>
        SendAsync(round, JobKind.Quick, count, () => TryGiveAsync(new QuickJob(), static (grain, job) => grain.RunQuickAsync(job)));

    public Task SendHangingAsync(int round, int count) =>
        SendAsync(round, JobKind.Hanging, count, () => TryGiveAsync(new HangingJob(round), static (grain, job) => grain.RunHangingAsync(job)));

    private async Task SendAsync(int round, JobKind kind, int count, Func<Task<string?>> tryGive)
    {
        var outcomes = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => tryGive()));
        var errors = outcomes.OfType<string>().ToList();
        _ended.Enqueue(new Burst(round, kind, errors.Count, errors.FirstOrDefault()));
    }

    /// <summary>Returns the error, or null if each active silo has done the job.</summary>
    private async Task<string?> TryGiveAsync<TJob>(TJob job, Func<IJobGrain, TJob, Task> call)
    {
        var silos = membership.CurrentSnapshot.Members.Values.Where(static silo => silo.Status == SiloStatus.Active).ToList();
        try
        {
            if (messaging is null)
            {
                await Task.WhenAll(silos.Select(silo => CallAsync(silo.SiloAddress)));
                return null;
            }

            var result = await messaging.SendAsync(Target.Tag(Hosts.Tag).IncludingSelf(), job);
            return result.Succeeded && result.Targets.Length == silos.Count ? null : result.ToString();
        }
        catch (Exception e)
        {
            return e.Message;
        }

        async Task CallAsync(SiloAddress silo)
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silo);
            await call(grains.GetGrain<IJobGrain>(silo.ToParsableString()), job);
        }
    }
}
