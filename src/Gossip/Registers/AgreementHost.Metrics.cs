using Gossip.Agreement;

namespace Gossip.Registers;

/// <content>Provides the state and measurements of the register (the table or the lock store) for the metrics.</content>
internal sealed partial class AgreementHost
{
    private TableStatus? _lastStatus;
    private bool _wasLeading;
    private long _elections;

    /// <summary>Measures the duration of reads and changes. Null if they are not measured.</summary>
    public RegisterInstruments? Instruments { get; init; }

    /// <summary>The number of times that this node became the coordinator.</summary>
    public long Elections => Volatile.Read(ref _elections);

    /// <summary>
    /// Requests a fresh status of the register, and returns the latest one without waiting. If the engine is busy, the result is the status from an
    /// earlier call, or null if there is none.
    /// </summary>
    public TableStatus? PollStatus()
    {
        _pump.Post((engine, now) => Volatile.Write(ref _lastStatus, TableStatusReport.Create(engine, _setup, _views.Current, now)), runInline: true);
        return Volatile.Read(ref _lastStatus);
    }

    private ValueTask<ClientResult> CallAsync(
        bool isChange, Action<AgreementEngine, long, long> begin, TimeSpan timeout, CancellationToken cancellationToken) =>
        Instruments is { IsEnabled: true } instruments
            ? CallMeasuredAsync(instruments, isChange, begin, timeout, cancellationToken)
            : CallCoreAsync(isChange, begin, timeout, cancellationToken);

    private ValueTask<ClientResult> CallMeasuredAsync(
        RegisterInstruments instruments, bool isChange, Action<AgreementEngine, long, long> begin, TimeSpan timeout, CancellationToken cancellationToken) =>
        instruments.MeasureAsync(() => CallCoreAsync(isChange, begin, timeout, cancellationToken), _role, isChange ? "change" : "read");

    private void CountElections()
    {
        if (_engine.IsLeading != _wasLeading)
        {
            _wasLeading = !_wasLeading;
            Interlocked.Add(ref _elections, _wasLeading ? 1 : 0);
        }
    }
}
