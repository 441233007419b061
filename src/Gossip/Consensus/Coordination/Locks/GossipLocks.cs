using System.Runtime.CompilerServices;
using Gossip.Coordination;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip;

/// <inheritdoc cref="IGossipLocks"/>
public sealed class GossipLocks : IGossipLocks
{
    /// <summary>The longest name of a lock, in bytes of UTF-8: 512.</summary>
    public const int MaxNameSize = CoordinationLimits.MaxNameBytes;

    private readonly INodeContext _node;
    private readonly CoordinationSource _source;
    private readonly Elections _elections;
    private readonly HandOverRequests? _handOvers; // null only where locks run without a network

    internal GossipLocks(INodeContext node, CoordinationSource source, MessagingService? messages = null, bool allowsHandOver = false, bool hasTable = true)
    {
        _node = node;
        _source = source;
        Usage = new LockInstrumentation(node, source);
        _elections = new Elections(node, Usage);
        if (messages is not null)
        {
            _handOvers = new HandOverRequests(node, messages, _elections, allowsHandOver);
            _handOvers.Serve();
            new LeaderRequests(node, messages, _elections, this, hasTable).Serve();
        }
    }

    internal LockInstrumentation Usage { get; }

    /// <inheritdoc/>
    public async Task<GossipLock> AcquireAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default) =>
        (await TryAcquireAsync(name, Timeout.InfiniteTimeSpan, options, cancellationToken).ConfigureAwait(false))!;

    /// <inheritdoc/>
    public async Task<GossipLock?> TryAcquireAsync(
        string name, TimeSpan timeout = default, LockOptions? options = null, CancellationToken cancellationToken = default)
    {
        CoordinationLimitException.ValidateName(name, "the name of a lock");
        if (timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be zero, positive or Timeout.InfiniteTimeSpan.");
        }

        var held = await Usage.AcquireAsync(name, LockOptions.TermsOf(options), timeout, cancellationToken).ConfigureAwait(false);
        return held is null ? null : new LockHandle(held);
    }

    /// <summary>
    /// Acquires a lock as <see cref="TryAcquireAsync"/> does, and blocks the calling thread meanwhile. Unlike a blocking wait for that method, it also works
    /// while the thread pool is starved.
    /// </summary>
    /// <inheritdoc cref="TryAcquireAsync"/>
    public GossipLock? TryAcquire(string name, TimeSpan timeout = default, LockOptions? options = null, CancellationToken cancellationToken = default) =>
        BlockingCall.Run(() => TryAcquireAsync(name, timeout, options, cancellationToken));

    /// <inheritdoc/>
    public Task LeadAsync(
        string name, Func<GossipLock, CancellationToken, Task> work, LeadOptions? options = null, CancellationToken cancellationToken = default)
    {
        CoordinationLimitException.ValidateName(name, "the name of an election");
        ArgumentNullException.ThrowIfNull(work);
        return _elections.LeadAsync(name, work, options?.Candidates, cancellationToken);
    }

    /// <inheritdoc/>
    public bool HandOver(string name, NodeId next = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return _elections.HandOver(name, next);
    }

    /// <inheritdoc/>
    public Task<LockHolder?> RequestHandOverAsync(string name, NodeId next = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return _handOvers!.RequestAsync(() => FindAsync(name, cancellationToken), next, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<LockHolder?> FindAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return (await _source.ReadAsync(new StoreQuery(ReadKind.Holder, name), cancellationToken).ConfigureAwait(false)).Holders.FirstOrDefault();
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LockHolder>> ListAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return [.. (await _source.ReadAllAsync(new StoreQuery(ReadKind.Holders, prefix), cancellationToken).ConfigureAwait(false)).Holders];
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<LockHolder?> WatchAsync(string name, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        var isFirst = true;
        LockHolder? last = null;
        await foreach (var answer in _source.WatchAsync(_node, () => new StoreQuery(ReadKind.Holder, name), cancellationToken).ConfigureAwait(false))
        {
            var holder = answer.Holders.FirstOrDefault();
            if (isFirst || holder?.Token != last?.Token)
            {
                isFirst = false;
                last = holder;
                yield return holder;
            }
        }
    }

    /// <inheritdoc cref="Elections.EndAllAsync"/>
    internal Task EndLeadershipsAsync() => _elections.EndAllAsync();
}
