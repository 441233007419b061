using Microsoft.Extensions.DependencyInjection;
using Orleans.Placement;
using Orleans.Providers;
using Orleans.Storage;

namespace Gossip.SiloProgram.Shop;

/// <summary>Counts its calls in the database. Each <see cref="LedgerKind"/> has a class, which does that in its own way.</summary>
internal interface ILedger : IGrainWithStringKey
{
    Task AddAsync();
}

[RandomPlacement]
internal abstract class Ledger : Grain
{
    protected Ledger() => Console.WriteLine($"{ShopProtocol.Activated}{this.GetPrimaryKeyString()}");
}

internal abstract class FacetLedger<TState>(IPersistentState<TState> state, Action<TState> add) : Ledger, ILedger
{
    public Task AddAsync()
    {
        add(state.State);
        return state.WriteStateAsync();
    }
}

internal sealed class PlainLedger([PersistentState("ledger", ShopProtocol.DatabaseStorage)] IPersistentState<Total> state)
    : FacetLedger<Total>(state, static total => total.Count++);

internal sealed class PrivateMemberLedger([PersistentState("ledger", ShopProtocol.DatabaseStorage)] IPersistentState<PrivateTotal> state)
    : FacetLedger<PrivateTotal>(state, static total => total.Add());

internal sealed class NestedMemberLedger([PersistentState("ledger", ShopProtocol.DatabaseStorage)] IPersistentState<Book> state)
    : FacetLedger<Book>(state, static book => book.Total.Add());

internal sealed class SubclassMemberLedger([PersistentState("ledger", ShopProtocol.DatabaseStorage)] IPersistentState<Binder> state)
    : FacetLedger<Binder>(state, static binder => binder.Add());

[RandomPlacement]
[StorageProvider(ProviderName = ShopProtocol.DatabaseStorage)]
internal sealed class NoSerializerLedger : Grain<JsonTotal>, ILedger
{
    public NoSerializerLedger() => Console.WriteLine($"{ShopProtocol.Activated}{this.GetPrimaryKeyString()}");

    public Task AddAsync()
    {
        State.Count++;
        return WriteStateAsync();
    }
}

/// <summary>Reads and writes its row itself, as grains with their own database code do.</summary>
internal abstract class RowLedger(IGrainStorage storage) : Ledger
{
    protected GrainState<Total> Row { get; set; } = new(new Total());

    protected string RowName { get; set; } = "ledger";

    public override Task OnActivateAsync(CancellationToken cancellationToken) => storage.ReadStateAsync(RowName, this.GetGrainId(), Row);

    protected Task AddInMemoryAsync()
    {
        Row.State!.Count++;
        return Task.CompletedTask;
    }

    protected Task AddAndSaveAsync()
    {
        Row.State!.Count++;
        return SaveAsync();
    }

    protected Task SaveAsync() => storage.WriteStateAsync(RowName, this.GetGrainId(), Row);
}

internal sealed class DeactivationLedger([FromKeyedServices(ShopProtocol.DatabaseStorage)] IGrainStorage storage) : RowLedger(storage), ILedger
{
    public Task AddAsync() => AddInMemoryAsync();

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => SaveAsync();
}

internal sealed class DisposalLedger([FromKeyedServices(ShopProtocol.DatabaseStorage)] IGrainStorage storage) : RowLedger(storage), ILedger, IAsyncDisposable
{
    public Task AddAsync() => AddInMemoryAsync();

    public async ValueTask DisposeAsync() => await SaveAsync();
}

internal sealed class TenantLedger([FromKeyedServices(ShopProtocol.DatabaseStorage)] IGrainStorage storage) : RowLedger(storage), ILedger
{
    public Task AddAsync() => AddAndSaveAsync();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        RowName = RequestContext.Get(LedgerTraffic.Tenant) as string ?? "no-tenant";
        return base.OnActivateAsync(cancellationToken);
    }
}

internal sealed class AskingLedger([FromKeyedServices(ShopProtocol.DatabaseStorage)] IGrainStorage storage)
    : RowLedger(storage), ILedger, IGrainMigrationParticipant
{
    private bool _hasArrived;

    public Task AddAsync() => AddAndSaveAsync();

    public override Task OnActivateAsync(CancellationToken cancellationToken) => _hasArrived ? Task.CompletedTask : base.OnActivateAsync(cancellationToken);

    public void OnDehydrate(IDehydrationContext dehydrationContext) => dehydrationContext.TryAddValue(RowName, Row);

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        _hasArrived = rehydrationContext.TryGetValue<GrainState<Total>>(RowName, out var row);
        Row = row ?? Row;
    }
}
