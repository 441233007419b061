using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>
/// A read or change that is waiting for its result from the Paxos engine. The caller uses <see cref="WaitAsync"/>; only the engine's processing loop (the
/// pump) calls the other methods. Callers resume in the order in which their calls finished. The pool's local queues would reverse that order, and the
/// last of several competing writers would always go first.
/// </summary>
/// <param name="isChange">Whether the call may change the register.</param>
/// <param name="callers">Resumes the caller.</param>
internal sealed class PendingCall(bool isChange, CompletionBatcher callers) : IThreadPoolWorkItem, IOrderedWorkItem
{
    private readonly TaskCompletionSource<ClientResult> _completion = new();
    private readonly Strand? _strand = Strand.OfCall;
    private ClientResult? _result;
    private bool _hasBegun;

    /// <summary>The reason why the call failed, or an empty string.</summary>
    public string Diagnosis { get; private set; } = "";

    /// <summary>Describes the table that other members use, if that table has a majority and this node's table does not. Otherwise null.</summary>
    public string? SupersedingTableDescription { get; private set; }

    /// <summary>Records that the call has been passed to the engine.</summary>
    public void Begin() => Volatile.Write(ref _hasBegun, true);

    /// <summary>Waits for the result.</summary>
    /// <param name="ended">A task that completes when the pump has ended. No call finishes after that.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ClientResult> WaitAsync(Task ended, CancellationToken cancellationToken)
    {
        if (!_completion.Task.IsCompleted)
        {
            await Task.WhenAny(_completion.Task, ended).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        // When the pump ends, a result may already be set while its completion is still queued on the thread pool.
        if (Volatile.Read(ref _result) is not null)
        {
            return await _completion.Task.ConfigureAwait(false);
        }

        var mayHaveHappened = isChange && Volatile.Read(ref _hasBegun);
        return new ClientResult(Ticket.None, mayHaveHappened ? ClientStatus.Abandoned : ClientStatus.Stopped);
    }

    public void Complete(ClientResult result, string diagnosis, string? supersedingTableDescription)
    {
        Diagnosis = diagnosis;
        SupersedingTableDescription = supersedingTableDescription;
        Volatile.Write(ref _result, result);
        if (_strand is null)
        {
            callers.Add(this);
        }
        else
        {
            _strand.Post(this);
        }
    }

    void IThreadPoolWorkItem.Execute() => _completion.TrySetResult(_result!);

    int IOrderedWorkItem.Run()
    {
        callers.BeforeResume();
        _completion.TrySetResult(_result!);
        return 1;
    }
}
