using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Clustering.Gossip;

namespace Gossip.SiloProgram.Shop;

/// <summary>Does what the endpoints of an application would do. An exception is an answer too.</summary>
internal sealed class Verbs(IServiceProvider services)
{
    private readonly Traffic _traffic = new(services);
    private readonly LedgerTraffic _ledgers = new(services);

    public void Serve()
    {
        while (Console.ReadLine() is { } line)
        {
            var words = line.Split(' ');
            _ = AnswerAsync(Enum.Parse<Verb>(words[0]), words[1]);
        }
    }

    private async Task AnswerAsync(Verb verb, string argument)
    {
        object answer;
        try
        {
            answer = await DoAsync(verb, argument);
        }
        catch (Exception error)
        {
            answer = $"{error.GetType().Name}: {error.Message}";
        }

        Console.WriteLine($"{ShopProtocol.Answer}{answer}".ReplaceLineEndings(" "));
    }

    private async Task<object> DoAsync(Verb verb, string argument) => verb switch
    {
        Verb.Ready => await CheckReadinessAsync(),
        Verb.ListSilos => ListSilos(),
        Verb.NameMembershipTable => services.GetRequiredService<IMembershipTable>().GetType().Name,
        Verb.NameReminderTable => services.GetRequiredService<IReminderTable>().GetType().Name,
        Verb.CallTaggedGrains => await CountAsync<ITagged>(static grain => grain.PingAsync()),
        Verb.Increment => await services.GetRequiredService<IGossipStore>().IncrementAsync("visits"),
        Verb.RegisterReminders => await CountAsync<IOrder>(static order => order.RegisterAsync()),
        Verb.CountReminders => await CountAsync<IOrder>(static order => order.HasReminderAsync()),
        Verb.RemoveFirstReminder => await services.GetRequiredService<IGrainFactory>().GetGrain<IOrder>(0).RemoveAsync(),
        Verb.StartCalls => _traffic.Start(),
        Verb.StopCalls => await _traffic.StopAsync(),
        Verb.IncrementCounters => await _traffic.IncrementAllAsync(),
        Verb.CallIdleLedgers => await _ledgers.CallIdleAsync(),
        Verb.StartLedgerCalls => _ledgers.Start(),
        Verb.StopLedgerCalls => await _ledgers.StopAsync(),
        Verb.PlaceGrains => await _traffic.PlaceAsync(tag: ""),
        Verb.PlaceGrainsByKey => await _traffic.PlaceAsync(ShopProtocol.Tag),
        Verb.Send => await SendAsync(),
        Verb.ListCordons => new Cordons(services).List(),
        Verb.Cordon => await new Cordons(services).CordonAsync(argument),
        Verb.Drain => await new Cordons(services).DrainAsync(argument),
        Verb.CopyRemindersIn => await CopyRemindersAsync(ReminderHome.Database, ReminderHome.GossipStore),
        Verb.CopyRemindersOut => await CopyRemindersAsync(ReminderHome.GossipStore, ReminderHome.Database),
        Verb.FillCarts => await CountAsync<ICart>(static cart => cart.FillAsync()),
        Verb.SaveCarts => await CountAsync<ICart>(static cart => cart.SaveAsync()),
        Verb.CountSavedCarts => await CountAsync<ISavedCart>(static cart => cart.HasItemsAsync()),
        _ => throw new ArgumentOutOfRangeException(nameof(verb), verb, null),
    };

    private async Task<string> CheckReadinessAsync()
    {
        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync(static check => check.Tags.Contains("ready"));
        var problems = report.Entries.Values.Where(static entry => entry.Status != HealthStatus.Healthy).Select(static entry => $" {entry.Description}");
        return $"{report.Status}{string.Concat(problems)}";
    }

    private string ListSilos()
    {
        var silos = services.GetRequiredService<ISiloStatusOracle>().GetApproximateSiloStatuses(onlyActive: true).Keys;
        return string.Join(' ', silos.Select(static silo => silo.Endpoint.Address.ToString()).Order(StringComparer.Ordinal));
    }

    private async Task<object> SendAsync()
    {
        var result = await services.GetRequiredService<IGossipMessaging>().SendAsync(Target.Silos(ShopProtocol.Tag), new Price(3));
        return result.Succeeded ? result.Targets.Length : $"Failed: {result}";
    }

    private async Task<string> CopyRemindersAsync(ReminderHome from, ReminderHome to)
    {
        var copy = await GossipReminderCopy.PlanAsync(services, from, to);
        await copy.RunAsync(mayRemove: copy.ToRemove);
        return copy.ToString();
    }

    private async Task<int> CountAsync<TGrain>(Func<TGrain, Task<bool>> call)
        where TGrain : IGrainWithIntegerKey
    {
        var grains = services.GetRequiredService<IGrainFactory>();
        var answers = await Task.WhenAll(Enumerable.Range(0, ShopProtocol.Grains).Select(key => call(grains.GetGrain<TGrain>(key))));
        return answers.Count(static answer => answer);
    }
}
