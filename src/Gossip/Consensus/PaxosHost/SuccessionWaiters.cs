using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>
/// Lets operators recover a register (the table or the lock store) that has permanently lost a majority of its voters. Callers can also wait for the
/// successor, the new register that replaces it.
/// </summary>
internal sealed class SuccessionWaiters(PaxosPump pump, Action<PaxosEngine, Instant> readView)
{
    private readonly Dictionary<Ticket, TaskCompletionSource<RegisterSurvey>> _surveys = [];
    private TaskCompletionSource<TableSuccession> _nextSuccession = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HistoryId _historyId;
    private Ticket _lastTicket;

    /// <summary>
    /// Asks the members for their copies of the register. If <paramref name="recover"/> is true, this node then creates a successor from the latest copy.
    /// </summary>
    public async Task<RegisterSurvey> SurveyAsync(bool recover, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var completion = new TaskCompletionSource<RegisterSurvey>(TaskCreationOptions.RunContinuationsAsynchronously);
        pump.Post((engine, now) =>
        {
            readView(engine, now);
            _lastTicket = _lastTicket.Next();
            _surveys.Add(_lastTicket, completion);
            if (recover)
            {
                engine.Recover(now, _lastTicket);
            }
            else
            {
                engine.Survey(now, _lastTicket);
            }
        });
        var survey = await pump.WaitAsync(completion.Task, cancellationToken).ConfigureAwait(false);
        return survey.Refusal is null ? survey : throw new TableRecoveryException(survey.Refusal);
    }

    /// <summary>Completes when a successor replaces this node's register.</summary>
    public Task<TableSuccession> NextSuccessionAsync(CancellationToken cancellationToken) =>
        pump.WaitAsync(Volatile.Read(ref _nextSuccession).Task, cancellationToken);

    public void Complete(PaxosOutbox outbox, HistoryId current)
    {
        foreach (var survey in outbox.Surveys)
        {
            if (_surveys.Remove(survey.Ticket, out var completion))
            {
                completion.TrySetResult(survey);
            }
        }

        var before = _historyId;
        if (current.Incarnation != before.Incarnation)
        {
            _historyId = current;
            if (!before.IsNone)
            {
                var pending = Interlocked.Exchange(
                    ref _nextSuccession, new TaskCompletionSource<TableSuccession>(TaskCreationOptions.RunContinuationsAsynchronously));
                pending.TrySetResult(new TableSuccession(before.Incarnation, current.Incarnation, current.Ordinal));
            }
        }
    }
}
