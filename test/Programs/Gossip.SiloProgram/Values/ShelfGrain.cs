using System.Reflection;

namespace Gossip.SiloProgram.Values;

internal interface IShelfGrain : IGrainWithStringKey
{
    Task WriteAsync(int seed);

    /// <summary>Reads a value as its own type, and stores it.</summary>
    Task WriteAgainAsync(int seed);

    Task<object?> ReadAsync(int seed);
}

/// <summary>Keeps the value of each seed in the store, by the typed calls of an application.</summary>
internal sealed class ShelfGrain(IGossipStore store) : Grain, IShelfGrain
{
    public Task WriteAsync(int seed)
    {
        var drawn = new ValueDraw(seed).Draw();
        return CallAsync(nameof(SetAsync), drawn.Written, seed, drawn.Value);
    }

    public async Task WriteAgainAsync(int seed)
    {
        var type = new ValueDraw(seed).Draw().Written;
        await CallAsync(nameof(SetAsync), type, seed, await CallAsync(nameof(GetAsync), type, seed));
    }

    public Task<object?> ReadAsync(int seed) => CallAsync(nameof(GetAsync), new ValueDraw(seed).Draw().Read, seed);

    private Task<object?> CallAsync(string name, Type type, params object?[] arguments)
    {
        var method = typeof(ShelfGrain).GetMethod(name, BindingFlags.Instance | BindingFlags.NonPublic)!;
        return (Task<object?>)method.MakeGenericMethod(type).Invoke(this, arguments)!;
    }

    private async Task<object?> SetAsync<T>(int seed, T value) => await store.SetAsync(KeyOf(seed), value);

    private async Task<object?> GetAsync<T>(int seed) => (await store.GetAsync(KeyOf(seed)))!.Read<T>();

    private string KeyOf(int seed) => $"{this.GetPrimaryKeyString()}/{seed}";
}
