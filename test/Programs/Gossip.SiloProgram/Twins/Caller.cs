using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SiloProgram.Twins;

/// <summary>Makes the grain calls and sends the messages of one silo or client.</summary>
internal sealed class Caller(IServiceProvider services)
{
    /// <summary>Enough that nearly each silo hosts some.</summary>
    private const int GrainsOfSilo = 12;

    private const int UploadBytes = 200_000;

    private readonly int _count = services.GetService<ILocalSiloDetails>() is null ? Protocol.GrainsOfClient : GrainsOfSilo;
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly IGossipMessaging? _messaging = services.GetService<IGossipMessaging>();
    private readonly Lock _gate = new();

    public Traffic Traffic { get; private set; } = new(TimeSpan.Zero, null, TimeSpan.Zero, 0, null);

    public async Task CallAllAsync(int round)
    {
        var start = Protocol.Now;
        try
        {
            await Task.WhenAll(Enumerable.Range(0, _count).Select(number => CallAsync(round, number)));
            Record(traffic => traffic with { CallsWorked = start, CallError = null, CallsResumed = FindResumption(traffic) });
        }
        catch (Exception e)
        {
            Record(traffic => traffic with { CallError = e.GetType().Name });
        }
    }

    /// <summary>Keeps a large call under way to each grain.</summary>
    public Task UploadAsync(int round, TimeSpan time)
    {
        var end = Protocol.Now + time;
        return Task.WhenAll(Enumerable.Range(0, _count).Select(async number =>
        {
            while (Protocol.Now < end)
            {
                await GetGrain(round, number).TakeAsync(new byte[UploadBytes]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.Delay(Application.Period / 10); // a grain of this silo answers at once
            }
        }));
    }

    public async Task SendAsync(int round)
    {
        if (_messaging is null)
        {
            return;
        }

        var start = Protocol.Now;
        try
        {
            var result = await _messaging.SendAsync(Target.Tag(Hosts.Tag).IncludingSelf(), new Greeting(round));
            if (result.Succeeded)
            {
                Record(traffic => traffic with { MessageWorked = start, Receivers = result.Targets.Length, MessageError = null });
            }
            else
            {
                Record(traffic => traffic with { MessageError = result.ToString() });
            }
        }
        catch (Exception e)
        {
            Record(traffic => traffic with { MessageError = e.Message });
        }
    }

    /// <summary>Successes that follow within one period belong to the same resumption, and reach the test in one status.</summary>
    private static TimeSpan FindResumption(Traffic traffic) =>
        Protocol.Now - traffic.CallsResumed < 2 * Application.Period ? traffic.CallsResumed : Protocol.Now;

    private IWitnessGrain GetGrain(int round, int number) => _grains.GetGrain<IWitnessGrain>(Protocol.GrainKey(round, number));

    private async Task CallAsync(int round, int number)
    {
        try
        {
            await GetGrain(round, number).ServeAsync(round);
        }
        catch
        {
            Record(static traffic => traffic with { FailedCalls = traffic.FailedCalls + 1 });
            throw;
        }
    }

    private void Record(Func<Traffic, Traffic> change)
    {
        lock (_gate)
        {
            Traffic = change(Traffic);
        }
    }
}
