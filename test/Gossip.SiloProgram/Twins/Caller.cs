using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SiloProgram.Twins;

/// <summary>Makes the grain calls and sends the messages of one silo or client.</summary>
internal sealed class Caller(IServiceProvider services)
{
    // Enough that nearly each silo hosts some. Clients call only a part of them, which saves processor time.
    private const int GrainsOfSilo = 12;
    private const int GrainsOfClient = 3;

    private readonly int _count = services.GetService<ILocalSiloDetails>() is null ? GrainsOfClient : GrainsOfSilo;
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly IGossipMessaging? _messaging = services.GetService<IGossipMessaging>();
    private readonly Lock _gate = new();

    public Traffic Traffic { get; private set; } = new(TimeSpan.Zero, null, TimeSpan.Zero, 0, null);

    public async Task CallAllAsync(int round)
    {
        var start = Protocol.Now;
        try
        {
            await Task.WhenAll(Enumerable.Range(0, _count).Select(number => _grains.GetGrain<IWitnessGrain>($"{round}.{number}").ServeAsync(round)));
            Record(traffic => traffic with { CallsWorked = start, CallError = null });
        }
        catch (Exception e)
        {
            Record(traffic => traffic with { CallError = e.GetType().Name });
        }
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

    private void Record(Func<Traffic, Traffic> change)
    {
        lock (_gate)
        {
            Traffic = change(Traffic);
        }
    }
}
