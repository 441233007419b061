using Orleans.Placement;

namespace KubernetesSilo;

internal interface ICartGrain : IGrainWithIntegerKey
{
    Task AddItemAsync(TimeSpan saveDelay);

    Task<int> CountItemsAsync();
}

[GenerateSerializer]
internal sealed class Cart
{
    [Id(0)]
    public int Items { get; set; }
}

/// <summary>A cart that saves only when it is deactivated, as in a drain or a shutdown. A crash loses its changes.</summary>
[PreferLocalPlacement]
internal sealed class CartGrain([PersistentState("cart", "carts")] IPersistentState<Cart> cart) : Grain, ICartGrain
{
    private bool _isChanged;
    private TimeSpan _saveDelay;

    public Task AddItemAsync(TimeSpan saveDelay)
    {
        cart.State.Items++;
        _isChanged = true;
        _saveDelay = saveDelay;
        return Task.CompletedTask;
    }

    public Task<int> CountItemsAsync() => Task.FromResult(cart.State.Items);

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        if (_isChanged)
        {
            await Console.Out.WriteLineAsync($"Saving cart {this.GetPrimaryKeyLong()}.", cancellationToken);
            await Task.Delay(_saveDelay, cancellationToken); // imitates slow work
            await cart.WriteStateAsync(cancellationToken);
        }
    }
}
