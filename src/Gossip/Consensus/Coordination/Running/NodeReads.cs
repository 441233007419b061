using System.Collections.Concurrent;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Runs the reads of one node. A first page needs a majority of the voters, and a further page only the node that answered the first.</summary>
internal sealed class NodeReads(INodeContext node, RegisterHost register, TimeSpan timeout, long startedAt) : ICoordinationReader
{
    /// <summary>The time after which the request for a page is first repeated. It doubles each time.</summary>
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(NodeId Source, ulong Tag), TaskCompletionSource<ReadOnlyMemory<byte>>> _pages = [];
    private readonly NewestRead _newest = new();
    private ulong _lastTag;

    public async ValueTask<StoreQueryResult> ReadAsync(StoreQuery question, CancellationToken cancellationToken)
    {
        if (question.State is { } state)
        {
            return Answer(question, state, question.Register);
        }

        if (!question.Source.IsNone)
        {
            return Decode(await FetchPageAsync(question, cancellationToken).ConfigureAwait(false), question.Source)
                ?? throw new CoordinationUnavailableException(
                    $"The list is incomplete, because node {question.Source.DisplayName} has stopped, or its snapshot has expired. "
                    + $"A voter keeps a snapshot for {ReadHandler.Retention.TotalSeconds:0} s after each page. Read the list again.", mayHaveHappened: false);
        }

        if (question.NeededVersion > 0 && _newest.Find(question.NeededVersion) is var (newest, incarnation))
        {
            return Answer(question, newest, incarnation);
        }

        var answer = Read(question, await register.AskAsync(question, timeout, cancellationToken).ConfigureAwait(false));
        if (answer.NeedsRound)
        {
            await register.ChangeAsync(body: default, timeout, cancellationToken).ConfigureAwait(false);
            answer = Read(question, await register.AskAsync(question, timeout, cancellationToken).ConfigureAwait(false));
        }

        return answer;
    }

    public void OnReply(NodeId from, InquiryReply reply) => _pages.GetValueOrDefault((from, reply.Tag))?.TrySetResult(reply.Body);

    private StoreQueryResult Read(StoreQuery question, ClientResult result)
    {
        if (result.Value is { State: CoordinationState state } value)
        {
            var answer = Answer(question, state, value.HistoryId.Incarnation);
            _newest.Record(answer, state);
            return state.IsClockOlderThan(startedAt) ? answer with { NeedsRound = true } : answer;
        }

        var remote = Decode(result.Result, result.Source) ?? throw new CoordinationUnavailableException(
            $"Node {result.Source.DisplayName} does not support this kind of read. Upgrade all nodes to the library version that this node runs.",
            mayHaveHappened: false);
        _newest.Record(remote, state: null);
        return remote;
    }

    private static StoreQueryResult Answer(StoreQuery question, CoordinationState state, Guid incarnation)
    {
        var answer = question.Answer(state, incarnation);
        return answer.Next is { } next ? answer with { Next = next with { State = state, Register = incarnation } } : answer;
    }

    private static StoreQueryResult? Decode(ReadOnlyMemory<byte> bytes, NodeId source)
    {
        if (bytes.IsEmpty || !StoreQueryResult.TryRead(bytes.Span, out var answer))
        {
            return null;
        }

        return answer.Next is { } next ? answer with { Next = next with { Source = source } } : answer;
    }

    /// <summary>Returns an empty buffer if the source is gone, or does not answer in time.</summary>
    private async Task<ReadOnlyMemory<byte>> FetchPageAsync(StoreQuery question, CancellationToken cancellationToken)
    {
        var inquiry = new Inquiry(new CoordinationInquiry(question, []).Encode()) { Tag = Interlocked.Increment(ref _lastTag) };
        var reply = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pages[(question.Source, inquiry.Tag)] = reply;
        var page = register.Pump.WaitAsync(reply.Task, cancellationToken);
        var stopwatch = ValueStopwatch.StartNew(node.TimeProvider);
        try
        {
            for (var delay = FirstRetryDelay; !page.IsCompleted; delay *= 2)
            {
                var remaining = timeout - stopwatch.Elapsed;
                var isRetry = delay > FirstRetryDelay;
                if (remaining <= TimeSpan.Zero || (isRetry && node.View.Find(question.Source) is not { IsPresent: true }))
                {
                    break;
                }

                register.Router.Inquire(question.Source, inquiry);
                await ((Task)page).WaitAsync(delay < remaining ? delay : remaining, GuardedTimeProvider.Unwrap(node.TimeProvider), CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            _pages.TryRemove((question.Source, inquiry.Tag), out _);
            reply.TrySetResult(default);
        }

        return await page.ConfigureAwait(false);
    }
}
