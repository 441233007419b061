using Orleans.Clustering.Gossip;
using Orleans.Placement;

namespace Gossip.SiloProgram.Shop;

internal interface IOrder : IGrainWithIntegerKey
{
    Task<bool> RegisterAsync();

    Task<bool> HasReminderAsync();

    Task<bool> RemoveAsync();
}

internal interface ITagged : IGrainWithIntegerKey
{
    Task<bool> PingAsync();
}

internal interface ICart : IGrainWithIntegerKey
{
    Task<bool> FillAsync();

    Task<bool> SaveAsync();
}

internal interface ISavedCart : IGrainWithIntegerKey
{
    Task SetAsync(int items);

    Task<bool> HasItemsAsync();
}

internal interface ICounter : IGrainWithIntegerKey
{
    Task<int> IncrementAsync();
}

/// <summary>Its key is TAG/NAME, and the tag may be empty.</summary>
internal interface IVisit : IGrainWithStringKey
{
    Task<string> LocateAsync();
}

internal sealed class Order : Grain, IOrder, IRemindable
{
    private const string Reminder = "check";

    /// <summary>The shortest period that Orleans allows by default.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    public async Task<bool> RegisterAsync() => await this.RegisterOrUpdateReminder(Reminder, TimeSpan.FromSeconds(5), Period) is not null;

    public async Task<bool> HasReminderAsync() => await this.GetReminder(Reminder) is not null;

    public async Task<bool> RemoveAsync()
    {
        await this.UnregisterReminder((await this.GetReminder(Reminder))!);
        return !await HasReminderAsync();
    }

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        Console.WriteLine($"{ShopProtocol.Tick}{this.GetPrimaryKeyLong()}");
        return Task.CompletedTask;
    }
}

[RequireTag(ShopProtocol.Tag)]
internal sealed class Tagged : Grain, ITagged
{
    public Task<bool> PingAsync() => Task.FromResult(true);
}

internal sealed class Cart([PersistentState("items", ShopProtocol.StoreStorage)] IPersistentState<int> state) : Grain, ICart
{
    public async Task<bool> FillAsync()
    {
        state.State++;
        await state.WriteStateAsync();
        return state.RecordExists;
    }

    public async Task<bool> SaveAsync()
    {
        await GrainFactory.GetGrain<ISavedCart>(this.GetPrimaryKeyLong()).SetAsync(state.State);
        return state.RecordExists;
    }
}

internal sealed class SavedCart([PersistentState("items", ShopProtocol.DatabaseStorage)] IPersistentState<int> state) : Grain, ISavedCart
{
    public Task SetAsync(int items)
    {
        state.State = items;
        return state.WriteStateAsync();
    }

    public Task<bool> HasItemsAsync() => Task.FromResult(state.State > 0);
}

[RandomPlacement]
internal sealed class Counter([PersistentState("count", ShopProtocol.DatabaseStorage)] IPersistentState<int> state) : Grain, ICounter
{
    public async Task<int> IncrementAsync()
    {
        state.State++;
        await state.WriteStateAsync();
        return state.State;
    }
}

internal sealed class TagOfKey : IGrainTagRule
{
    public static string? TagOf(GrainId grain, IReadOnlyDictionary<string, object> requestContext)
    {
        var tag = $"{grain.Key}".Split('/')[0];
        return tag.Length > 0 ? tag : null;
    }
}

[RequireTagFrom<TagOfKey>]
[RandomPlacement]
internal sealed class Visit(ILocalSiloDetails silo) : Grain, IVisit
{
    public Task<string> LocateAsync() => Task.FromResult(silo.SiloAddress.Endpoint.Address.ToString());
}
