using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>The activation that filters see as the target of a message. It has an id, services and components, but Orleans does not know it.</summary>
internal sealed class MessageGateContext : IGrainContext, IWorkItemScheduler, IAsyncDisposable, IDisposable
{
    private readonly AsyncServiceScope _scope;
    private readonly ConcurrentDictionary<Type, object?> _components = new();
    private readonly TaskCompletionSource _deactivated = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public MessageGateContext(IServiceScopeFactory scopes)
    {
        _scope = scopes.CreateAsyncScope();
        GrainInstance = new MessageGate(this);
    }

    public static GrainInterfaceType InterfaceType { get; } = GrainInterfaceType.Create("gossip.IMessageGateGrain");

    /// <summary>What an outgoing filter sees as the grain.</summary>
    public IMessageGateGrain Reference => field ??= ActivationServices.GetRequiredService<IGrainFactory>().GetGrain<IMessageGateGrain>(GrainId);

    public GrainId GrainId { get; } = GrainId.Create(GrainType.Create("gossip.gate"), GrainIdKeyExtensions.CreateIntegerKey(0));

    public GrainReference GrainReference => field ??= (GrainReference)ActivationServices.GetRequiredService<IGrainFactory>().GetGrain(GrainId);

    public object GrainInstance { get; }

    public ActivationId ActivationId => ActivationId.GetDeterministic(GrainId);

    public GrainAddress Address =>
        new() { GrainId = GrainId, ActivationId = ActivationId, SiloAddress = ActivationServices.GetService<ILocalSiloDetails>()?.SiloAddress };

    public IServiceProvider ActivationServices => _scope.ServiceProvider;

    public IGrainLifecycle ObservableLifecycle => throw NoGrain();

    public IWorkItemScheduler Scheduler => this;

    public Task Deactivated => _deactivated.Task;

    public object GetTarget() => GrainInstance;

    public object? GetComponent(Type componentType) =>
        componentType.IsInstanceOfType(GrainInstance) ? GrainInstance : _components.GetValueOrDefault(componentType);

    public void SetComponent<TComponent>(TComponent? value)
        where TComponent : class => _components[typeof(TComponent)] = value;

    /// <summary>Filters deactivate a grain after a failure, so that it starts afresh. A handler does so for each message.</summary>
    public void Deactivate(DeactivationReason deactivationReason, CancellationToken cancellationToken = default)
    {
    }

    /// <summary>A handler stays on the node that has received its message.</summary>
    public void Migrate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default)
    {
    }

    public void ReceiveMessage(object message) => throw NoGrain();

    public void Activate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default) => throw NoGrain();

    public void Rehydrate(IRehydrationContext context) => throw NoGrain();

    public bool Equals(IGrainContext? other) => ReferenceEquals(this, other);

    public void QueueAction(Action action) => Task.Run(action).Ignore();

    public void QueueAction(Action<object> action, object state) => QueueAction(() => action(state));

    public void QueueTask(Task task) => task.Start(TaskScheduler.Default);

    public ValueTask DisposeAsync()
    {
        _deactivated.TrySetResult();
        return _scope.DisposeAsync();
    }

    public void Dispose() => DisposeAsync().AsTask().Ignore();

    private static NotSupportedException NoGrain() =>
        new($"A message's handler is no grain. Skip this in your grain call filter where call.Grain is {nameof(IMessageGateGrain)}.");

    /// <summary>A grain, because filters often guard only those. It is private, so that Orleans' generator does not offer it to callers.</summary>
    private sealed class MessageGate(MessageGateContext context) : Grain(context), IMessageGateGrain
    {
        public Task<bool> AdmitAsync(object? message, string? topic) => throw NoGrain();
    }
}
