using System.Globalization;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.PaxosHost;

/// <summary>Passes reads, changes and turns to a register's engine, and completes each one when the engine's output has its ticket.</summary>
internal sealed class RegisterCalls(RegisterRole role, PaxosEngine engine, PaxosSetup setup, PaxosPump pump, INodeContext node)
{
    private readonly Dictionary<Ticket, PendingCall> _calls = [];
    private readonly Dictionary<Ticket, Action<ClientResult>> _changeCallbacks = [];
    private readonly Dictionary<Ticket, WriteTurnHandle> _turns = [];
    private readonly CompletionBatcher _callers = new(node.ThreadTime, pump.RunHere);
    private Ticket _lastTicket;

    /// <summary>The slow flushes of this node's disk, which the error of a failed call mentions.</summary>
    public SlowFlushTracker? Flushes { get; init; }

    /// <summary>
    /// Runs a read or a change, and throws if it fails. <paramref name="begin"/> starts it, and gets the engine, the time and a ticket (the number of the
    /// call).
    /// </summary>
    public async ValueTask<ClientResult> CallAsync(
        bool isChange, Action<PaxosEngine, Instant, Ticket> begin, TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var call = new PendingCall(isChange, _callers);
        pump.Enqueue((engine, now) =>
        {
            _lastTicket = _lastTicket.Next();
            _calls.Add(_lastTicket, call);
            call.Begin();
            begin(engine, now, _lastTicket);
        });
        _callers.AfterCall();

        var result = await call.WaitAsync(pump.Ended, cancellationToken).ConfigureAwait(false);
        return result.Status switch
        {
            ClientStatus.Done => result,
            ClientStatus.Stopped => throw pump.CreateStoppedException(),
            ClientStatus.Abandoned => throw role.CreateUnavailableException(
                "The node stopped before the result of the write arrived. The write may still be applied. To find out, read on another node.", true),
            ClientStatus.Forgotten => throw role.CreateUnavailableException(
                $"The write was delayed for minutes, for example because this machine was suspended, and the {role.Name} no longer has its result. "
                    + "It was not repeated, but may have been applied earlier. Read again to find out.",
                true),
            _ when call.SupersedingTableDescription is { } supersession => throw role.CreateSupersededException(supersession),
            _ => throw role.CreateUnavailableException(
                string.Create(CultureInfo.InvariantCulture, $"The {role.Name} was not available within {timeout.TotalSeconds:0.###} s. {call.Diagnosis}")
                    + (result.Status == ClientStatus.Unknown ? " The write may still be applied. Read again to find out." : ""),
                result.Status == ClientStatus.Unknown),
        };
    }

    /// <summary>Requests a change to the register. Must be called on the pump, which later calls <paramref name="onResult"/> with the result.</summary>
    public void RequestChange(ReadOnlyMemory<byte> body, Instant deadline, bool isUrgent, Action<ClientResult> onResult)
    {
        _lastTicket = _lastTicket.Next();
        _changeCallbacks.Add(_lastTicket, onResult);
        engine.Change(pump.Now, _lastTicket, body, deadline, isUrgent);
    }

    /// <summary>Waits for a turn, the period in which one caller can read and then write without conflicts.</summary>
    public async ValueTask<IAsyncDisposable> TakeTurnAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var turn = new WriteTurnHandle(number => pump.Post((engine, _) => engine.Turns.End(number)));
        pump.Post(
            (engine, now) =>
            {
                _lastTicket = _lastTicket.Next();
                _turns.Add(_lastTicket, turn);
                engine.Turns.Request(now, _lastTicket, now + timeout);
            },
            runInline: true);
        try
        {
            await pump.WaitAsync(turn.Granted, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await turn.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        return turn;
    }

    public void Complete(PaxosOutbox outbox)
    {
        foreach (var result in outbox.Results)
        {
            if (_calls.Remove(result.Ticket, out var call))
            {
                var isUnresolved = result.Status is ClientStatus.NotSent or ClientStatus.Unknown;
                var diagnosis = isUnresolved ? Diagnose(result) : "";
                var superseding = isUnresolved ? engine.Diagnosis.DescribeSupersedingRegister() : null;
                call.Complete(result, diagnosis, superseding);
            }
            else if (_changeCallbacks.Remove(result.Ticket, out var onResult))
            {
                pump.Post((_, _) => onResult(result));
            }
        }

        foreach (var (ticket, number) in outbox.GrantedTurns)
        {
            if (_turns.Remove(ticket, out var turn))
            {
                turn.Grant(number);
            }
        }
    }

    private string Diagnose(ClientResult result) => result.WasBusy
        ? "The voters are overloaded: more writes are waiting than they can commit in time, or they store too many results for clients that may retry. "
            + "Results of inactive clients expire after a few minutes. Try again later."
        : TableStatusReport.DescribeUnavailability(engine, setup, node.LastFailedJoin, pump.Now) + DescribeOwnDisk();

    private string DescribeOwnDisk() => Flushes?.Latest is { } flush ? $" {SlowFlushTracker.Describe(flush.Duration)}" : "";
}
