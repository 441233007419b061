using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Runs the elections in which this node is a candidate. An election is a lock, and the lock's holder is the leader.</summary>
internal sealed class Elections(INodeContext node, LockInstrumentation usage)
{
    /// <summary>This node's current terms as leader, by election name.</summary>
    private readonly ConcurrentDictionary<string, Term> _terms = new(StringComparer.Ordinal);

    /// <summary>All unfinished terms, including those that still wait for their lock.</summary>
    private readonly HashSet<Term> _unfinished = [];
    private readonly Lock _gate = new();

    /// <summary>
    /// Runs the work whenever this node is the leader. Rejoins the election after each loss of leadership, until the work finishes on its own.
    /// </summary>
    public async Task LeadAsync(string name, Func<GossipLock, CancellationToken, Task> work, TagExpression? candidates, CancellationToken cancellationToken)
    {
        bool isDone;
        do
        {
            cancellationToken.ThrowIfCancellationRequested(); // in the previous iteration, cancelled work may have returned without throwing
            await node.WaitUntilStartedAsync(MayLead, cancellationToken).ConfigureAwait(false);
            var term = BeginTerm(name);
            using var termCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, term.Ended);
            var eligibilityWatch = candidates is null
                ? Task.CompletedTask
                : EndTermWhenIneligibleAsync(term, node.WaitUntilStartedAsync(view => !MayLead(view), termCancellation.Token));
            try
            {
                var hasWorkFinished = await LeadOnceAsync(name, work, term, termCancellation.Token).ConfigureAwait(false);
                isDone = hasWorkFinished && !cancellationToken.IsCancellationRequested;
            }
            catch (OperationCanceledException) when (termCancellation.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
                isDone = false;
            }
            finally
            {
                Finish(term);
                await eligibilityWatch.ConfigureAwait(false);
            }
        }
        while (!isDone);

        bool MayLead(ClusterView view) => candidates?.Matches(view.Local) != false;
    }

    /// <summary>Whether this node's work for an election runs, and has not been told to end.</summary>
    public bool Leads(string name) => _terms.TryGetValue(name, out var term) && term.IsOver?.Invoke() == false;

    public bool HandOver(string name, NodeId next) => _terms.TryGetValue(name, out var term) && term.End(next);

    /// <summary>Ends the term with a fencing token at a node's request. Returns whether this node has that term, even if it is already ending.</summary>
    public bool EndTerm(string name, long token, NodeId next, NodeInstance requester)
    {
        if (!_terms.TryGetValue(name, out var term) || term.Token != token)
        {
            return false;
        }

        if (term.End(next))
        {
            LockLog.HandsOver(node.Logger, name, requester);
        }

        return true;
    }

    /// <summary>Whether this node leads an election, or waits to lead it.</summary>
    public bool IsCandidate(string name)
    {
        lock (_gate)
        {
            return _unfinished.Any(term => term.Name == name);
        }
    }

    /// <summary>Cancels the work of all leaders on a node that is stopping or leaving. Completes when that work has ended and its locks are released.</summary>
    public Task EndAllAsync()
    {
        lock (_gate)
        {
            foreach (var term in _unfinished)
            {
                term.End();
            }

            return Task.WhenAll(_unfinished.Select(static term => term.Finished.Task));
        }
    }

    private Term BeginTerm(string name)
    {
        lock (_gate)
        {
            if (node.State is var state and (GossipNodeState.Left or GossipNodeState.Stopping or GossipNodeState.Stopped))
            {
                throw new GossipStateException(nameof(GossipLocks.LeadAsync), state);
            }

            var term = new Term(name, Scheduler.For(node.TimeProvider));
            _unfinished.Add(term);
            return term;
        }
    }

    private void Finish(Term term)
    {
        lock (_gate)
        {
            _unfinished.Remove(term);
        }

        term.End();
        term.Finished.SetResult();
    }

    /// <summary>Waits for the lock, and runs the work. Returns true if the work finished on its own, and false if the term ended first.</summary>
    private async Task<bool> LeadOnceAsync(string name, Func<GossipLock, CancellationToken, Task> work, Term term, CancellationToken cancellationToken)
    {
        var held = (await usage.AcquireAsync(name, LockSharing.Exclusive, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))!;
        held.Ended.UnsafeRegister(static term => ((Term)term!).End(), term);
        term.Token = held.Token;
        term.IsOver = HasEnded;
        _terms[name] = term;
        try
        {
            await work(new Leadership(held, term), cancellationToken).ConfigureAwait(false);
            return !HasEnded();
        }
        catch (OperationCanceledException) when (HasEnded())
        {
            return false;
        }
        catch (LockLostException e) when (HasEnded() || e.Name == name)
        {
            return false;
        }
        finally
        {
            // The lock is released only after the work has ended, because the next leader begins as soon as it gets the lock.
            _terms.TryRemove(KeyValuePair.Create(name, term));
            await held.ReleaseAsync(term.Next).ConfigureAwait(false);
        }

        // The cancellation tokens are not cancelled atomically, so the work may react to one before the others are cancelled. Check them all.
        bool HasEnded() => cancellationToken.IsCancellationRequested || term.HasEnded || !held.IsHeld;
    }

    private static async Task EndTermWhenIneligibleAsync(Term term, Task becameIneligible)
    {
        await becameIneligible.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        term.End();
    }

    /// <summary>
    /// The lock that is passed to the work. Releasing it only ends the term, which cancels the work. The underlying lock is released after the work has ended,
    /// so that the next leader cannot start while the work is still running.
    /// </summary>
    private sealed class Leadership(IHeldLock held, Term term) : LockHandle(held)
    {
        public override Task ReleaseAsync(NodeId next = default)
        {
            term.End(next);
            return Task.CompletedTask;
        }
    }

    /// <summary>One attempt to lead: the wait for the lock, and the period of leadership that follows.</summary>
    [SuppressMessage("Reliability", "CA1001", Justification = "The CancellationTokenSource has no timer and is not linked, so there is nothing to release.")]
    private sealed class Term(string name, Scheduler scheduler)
    {
        private readonly CancellationTokenSource _cancellation = new();
        private volatile bool _hasEnded;

        public string Name => name;

        /// <summary>The fencing token, once this node leads.</summary>
        public long Token { get; set; }

        /// <summary>Once this node leads: whether the term has ended, or its work was cancelled, or its lock is lost.</summary>
        public Func<bool>? IsOver { get; set; }

        /// <summary>Cancelled when the work has to end.</summary>
        public CancellationToken Ended => _cancellation.Token;

        /// <summary>Whether the term has ended. <see cref="Ended"/> shows that a moment later.</summary>
        public bool HasEnded => _hasEnded;

        /// <summary>Completes when the work has ended and the lock is released.</summary>
        public TaskCompletionSource Finished { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The node that leads next, if the user chose one.</summary>
        public NodeId Next { get; private set; }

        /// <summary>Ends the term. Returns false if it has already ended.</summary>
        public bool End(NodeId next = default)
        {
            lock (_cancellation)
            {
                if (_hasEnded)
                {
                    return false;
                }

                Next = next;
                _hasEnded = true;
                scheduler.Cancel(_cancellation);
                return true;
            }
        }
    }
}
