namespace Orleans.Clustering.Gossip;

/// <summary>One activation of this silo, with the facts about it that Orleans does not show.</summary>
internal sealed class LocalGrain(IGrainContext context)
{
    private volatile bool _isActive;
    private int _runningCalls;
    private GrainDeparture? _departure;

    public IGrainContext Context => context;

    public GrainId Id => context.GrainId;

    /// <summary>The grain's object. It exists once the grain has been active.</summary>
    public object Instance => context.GrainInstance!;

    public PlacementStrategy Strategy => context.GetComponent<PlacementStrategy>()!;

    public bool IsWorker => !Strategy.IsUsingGrainDirectory;

    /// <summary>Whether the grain has finished its activation, and has not begun its deactivation.</summary>
    public bool IsActive
    {
        get => _isActive;
        set => _isActive = value;
    }

    /// <summary>The states that the grain got as <see cref="IPersistentState{TState}"/>.</summary>
    public GrainStateHandle[] Facets { get; set; } = [];

    /// <summary>Null until a caller enumerates an <see cref="IAsyncEnumerable{T}"/> of the grain.</summary>
    public OpenEnumerations? Enumerations { get; set; }

    /// <summary>Whether a call or a timer runs, or a caller is between two items of an enumeration. It is exact only in a turn of the grain.</summary>
    public bool IsBusy => Volatile.Read(ref _runningCalls) > 0 || Enumerations is { IsAnyOpen: true };

    /// <summary>Null unless this library has told the grain to leave.</summary>
    public GrainDeparture? Departure => Volatile.Read(ref _departure);

    public void OnCallStarted() => Interlocked.Increment(ref _runningCalls);

    public void OnCallEnded() => Interlocked.Decrement(ref _runningCalls);

    /// <summary>Returns false if the grain is leaving already. It may do so because its state is outdated, and that state must not travel.</summary>
    public bool TryClaim(GrainDeparture departure) => IsActive && Interlocked.CompareExchange(ref _departure, departure, null) is null;

    /// <summary>Runs a function on the grain's scheduler. Meanwhile no code of the grain runs, and no call starts or ends.</summary>
    public Task<T> InTurnAsync<T>(Func<T> function, CancellationToken cancellationToken)
    {
        var turn = new Task<T>(function, cancellationToken, TaskCreationOptions.RunContinuationsAsynchronously);
        context.Scheduler.QueueTask(turn);
        return turn.WaitAsync(cancellationToken);
    }
}
