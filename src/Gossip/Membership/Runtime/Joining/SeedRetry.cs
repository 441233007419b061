using System.Collections.Concurrent;
using Gossip.Discovery;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// Keeps trying to join through the seeds at which no known member listens, with backoff. A node that started alone or was cut off therefore rejoins
/// automatically.
/// </summary>
/// <remarks>
/// One DNS name can resolve to several nodes, and nodes that start at the same time each join the first one that answers. This can create separate groups
/// behind one name. Every endpoint of a name is therefore retried, or those groups would never merge.
/// </remarks>
internal sealed class SeedRetry(Joiner joiner, ObservableValue<ClusterView> views, SeedSources sources, TimeProvider time, ILogger logger, TimeSpan maxDelay)
{
    public static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);

    /// <summary>The maximum retry delay of a member. It can be long, because a seed node that starts later contacts the other members itself.</summary>
    public static readonly TimeSpan MemberMaxDelay = TimeSpan.FromSeconds(30);

    /// <summary>The maximum retry delay of a client. It is shorter than a member's, because a seed node that starts later does not contact clients.</summary>
    public static readonly TimeSpan ClientMaxDelay = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of failed seeds that are logged individually for each reason. A seed list may have thousands of entries.</summary>
    private const int MaxFailuresLogged = 8;

    /// <summary>
    /// The interval at which the seed providers are polled while a known member listens at every seed. It is short, because polling is cheap and new seeds
    /// should take effect soon.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan StartupGrace = TimeSpan.FromSeconds(10);

    private readonly ValueStopwatch _sinceCreation = ValueStopwatch.StartNew(time);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, bool> _seeds = [with(StringComparer.Ordinal)]; // value: whether the seed is a guessed default port
    private readonly HashSet<string> _loggedAbsent = [with(StringComparer.Ordinal)]; // seeds whose failure was logged
    private IReadOnlyList<string> _provided = []; // the latest seeds of the providers
    private volatile NodeEndpoint[] _endpoints = [];
    private volatile TaskCompletionSource _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The node that accepted a join at each endpoint. The view may list that node at another address.
    private readonly ConcurrentDictionary<NodeEndpoint, NodeId> _nodesByEndpoint = new();

    /// <summary>Whether absent seeds are normal in the first seconds. Silos start together, so the first one always finds none.</summary>
    public bool WarnsOnlyAfterGrace { get; init; }

    public int Count => All.Count;

    /// <summary>Whether the node has seeds other than guessed ones.</summary>
    public bool IsConfigured => GetSeeds(includeGuessed: false).Count > 0;

    /// <summary>The endpoints of those seeds at the latest lookup. The same list is returned until they change.</summary>
    public IReadOnlyList<NodeEndpoint> Endpoints => _endpoints;

    /// <summary>Called when <see cref="Endpoints"/> has changed.</summary>
    public Action? Resolved { get; set; }

    /// <summary>A seed that failed in the latest round of joins, or null. A refusal is preferred to silence, because it says more.</summary>
    public JoinResult? LastFailure { get; private set; }

    /// <summary>All seeds, without duplicates.</summary>
    public IReadOnlyList<string> All => GetSeeds(includeGuessed: true);

    /// <summary>
    /// Adds seeds. Guessed seeds are the default ports on this machine, which a node tries if it has no configured seeds. It is normal that no node listens
    /// on those ports.
    /// </summary>
    public void Add(IEnumerable<string> seeds, bool guessed)
    {
        lock (_gate)
        {
            foreach (var seed in seeds)
            {
                _seeds[seed] = guessed && _seeds.GetValueOrDefault(seed, true);
            }
        }
    }

    /// <summary>Asks the seed providers. Returns whether their seeds changed.</summary>
    public async Task<bool> PollProvidersAsync(CancellationToken cancellationToken)
    {
        var provided = await sources.QueryAsync(cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            var hasChanged = !provided.SequenceEqual(_provided, StringComparer.Ordinal);
            _provided = provided;
            return hasChanged;
        }
    }

    /// <summary>Whether unknown nodes may listen at the seeds.</summary>
    /// <param name="includeUnresolved">
    /// Whether a name that does not resolve counts as an unknown node. In an existing cluster, such a name is probably misspelled, rather than a node that
    /// has yet to start.
    /// </param>
    /// <param name="cancellationToken">Cancels the lookups.</param>
    public async Task<bool> HasUnknownNodesAsync(bool includeUnresolved, CancellationToken cancellationToken) =>
        (await FindMissingAsync(views.Current, cancellationToken).ConfigureAwait(false)).Exists(seed => seed.Endpoints.Count > 0 || includeUnresolved);

    /// <summary>Looks the seeds up, and updates <see cref="Endpoints"/>.</summary>
    public Task ResolveAsync(CancellationToken cancellationToken) => FindMissingAsync(views.Current, cancellationToken);

    /// <summary>Whether this node, or a member that is neither suspected nor leaving, listens at an endpoint.</summary>
    public bool IsAlive(ClusterView view, NodeEndpoint endpoint) => view.Local.Endpoint.SharesAddressWith(endpoint) || IsKnown(view, endpoint, onlyAlive: true);

    /// <inheritdoc cref="SeedStatus.FindSilentHalf"/>
    public IReadOnlyList<string> FindSilentHalf()
    {
        var view = views.Current;
        var seeds = GetSeeds(includeGuessed: false).Concat(sources.Unanswered);
        return joiner.SeedStatus.FindSilentHalf(seeds, view.Local.Endpoint, endpoint => IsAlive(view, endpoint));
    }

    /// <summary>Ends the pause before the next round of joins, and begins the backoff again.</summary>
    public void Hurry() => _hurried.TrySetResult();

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var delay = InitialDelay;
        while (!cancellationToken.IsCancellationRequested)
        {
            await _hurried.Task.WaitAsync(delay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (_hurried.Task.IsCompleted)
            {
                _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
                delay = InitialDelay / 2;
            }

            await PollProvidersAsync(cancellationToken).ConfigureAwait(false);
            var current = views.Current;
            var missing = current.Local.IsPresent || current.Local.State == MemberState.Joining
                ? await FindMissingAsync(current, cancellationToken).ConfigureAwait(false)
                : [];
            ForgetAbsentExcept(missing);
            if (missing.Count == 0)
            {
                delay = InitialDelay;
                LastFailure = null;
                await IdleAsync(current, cancellationToken).ConfigureAwait(false);
                continue;
            }

            ExcuseNamesWithMembers(missing);
            delay = delay * 2 < maxDelay ? delay * 2 : maxDelay;
            LogResults(await Task.WhenAll(missing.Select(seed => JoinSeedAsync(seed, cancellationToken))).ConfigureAwait(false), delay);
        }
    }

    /// <summary>
    /// Waits while a known member listens at every seed. Returns when the view or the providers' seeds change. Also returns after the maximum retry delay,
    /// because names may then resolve to new addresses.
    /// </summary>
    private async Task IdleAsync(ClusterView current, CancellationToken cancellationToken)
    {
        _ = views.Read(out var latest, out var next);
        var change = latest == current ? next : Task.CompletedTask;
        var step = sources.IsEmpty || PollInterval > maxDelay ? maxDelay : PollInterval;
        for (var waited = TimeSpan.Zero; waited < maxDelay; waited += step)
        {
            await change.WaitAsync(step, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (change.IsCompleted || await PollProvidersAsync(cancellationToken).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    /// <summary>
    /// Logs the results of joins. A seed that does not answer is logged as a warning while this node is alone: it knows no other members, or only dead ones.
    /// Otherwise the seed is most likely restarting, so its absence is logged only once, as information.
    /// </summary>
    public void LogResults(IReadOnlyList<JoinResult> results, TimeSpan delay)
    {
        LastFailure = results.Where(IsReportableFailure).MinBy(static result => result.Failure is JoinFailure.Unreachable or JoinFailure.TimedOut);
        foreach (var result in results.Where(static result => result.Succeeded))
        {
            GossipLog.Joined(logger, UntrustedText.Clean(result.Address));
        }

        var isAlone = !results.Any(static result => result.Succeeded)
            && !views.Current.Members.Any(static member => !member.IsLocal && member.State != MemberState.Dead);
        var isInGrace = WarnsOnlyAfterGrace && _sinceCreation.Elapsed < StartupGrace;
        foreach (var failure in results.Where(IsReportableFailure).GroupBy(static result => result.Failure))
        {
            var isNormal = (!isAlone || isInGrace)
                && failure.Key is JoinFailure.Unreachable or JoinFailure.TimedOut or JoinFailure.Unresolvable or JoinFailure.NotReady or JoinFailure.Stopped;
            var failed = failure.Where(result => !isNormal || IsFirstAbsence(result.Address)).ToArray();
            foreach (var result in failed.Take(MaxFailuresLogged))
            {
                if (isNormal)
                {
                    GossipLog.SeedAbsent(logger, UntrustedText.Clean(result.Address), result.Failure);
                }
                else
                {
                    GossipLog.JoinFailed(logger, UntrustedText.Clean(result.Address), result.DescribeProblem(), delay);
                }
            }

            if (failed.Length > MaxFailuresLogged)
            {
                GossipLog.MoreSeedsFailed(logger, failed.Length - MaxFailuresLogged, failure.Key);
            }
        }
    }

    private bool IsReportableFailure(JoinResult result) => !result.Succeeded && result.Failure != JoinFailure.Self && !IsGuess(result.Address);

    private bool IsFirstAbsence(string seed)
    {
        lock (_gate)
        {
            return _loggedAbsent.Add(seed);
        }
    }

    private void ForgetAbsentExcept(List<MissingSeed> missing)
    {
        lock (_gate)
        {
            // Seeds deferred to a later batch still count as absent.
            _loggedAbsent.IntersectWith(missing.Select(static seed => seed.Address).Concat(sources.DeferredSeeds));
        }
    }

    /// <summary>A name at which other members answer is not absent. Some of its nodes are only restarting.</summary>
    private void ExcuseNamesWithMembers(List<MissingSeed> missing)
    {
        lock (_gate)
        {
            _loggedAbsent.UnionWith(missing.Where(static seed => seed.HasOtherMembers).Select(static seed => seed.Address));
        }
    }

    private bool IsGuess(string seed)
    {
        lock (_gate)
        {
            return _seeds.GetValueOrDefault(seed) && !_provided.Contains(seed, StringComparer.Ordinal);
        }
    }

    private async Task<JoinResult> JoinSeedAsync(MissingSeed seed, CancellationToken cancellationToken)
    {
        if (seed.Endpoints.Count == 0)
        {
            return await joiner.JoinAsync(seed.Address, cancellationToken).ConfigureAwait(false); // the result explains why the name does not resolve
        }

        // One successful join is enough, because this node soon learns all members that the accepting node knows. Endpoints that are still unknown
        // afterwards are tried in the next round.
        var (result, endpoint) = await joiner.JoinAsync(seed.Address, seed.Endpoints, cancellationToken).ConfigureAwait(false);
        if (result.By is { } acceptedBy)
        {
            _nodesByEndpoint[endpoint] = acceptedBy.Id;
        }

        return result;
    }

    /// <summary>Gets the seeds at which unknown nodes may listen. Guessed default ports are included only while this node is alone.</summary>
    private async Task<List<MissingSeed>> FindMissingAsync(ClusterView current, CancellationToken cancellationToken)
    {
        var self = current.Local.Endpoint;
        var isAlone = current.Members.All(static member => member.IsLocal || !member.IsPresent);

        List<MissingSeed> missing = [];
        List<NodeEndpoint> resolved = [];
        HashSet<NodeEndpoint> configured = [];
        foreach (var seed in GetSeeds(includeGuessed: isAlone))
        {
            // A name can resolve to both this node and other nodes. This node's own endpoint is skipped, but the other endpoints are still tried.
            var endpoints = await joiner.ResolveAsync(seed, cancellationToken).ConfigureAwait(false);
            resolved.AddRange(endpoints);
            configured.UnionWith(IsGuess(seed) ? [] : endpoints);
            var unknown = SeedEndpoints.SelectUnknown(endpoints, self, endpoint => IsKnown(current, endpoint));
            if (unknown.Count > 0 || endpoints.Count == 0)
            {
                missing.Add(new MissingSeed(seed, unknown, endpoints.Any(endpoint => IsKnown(current, endpoint))));
            }
        }

        joiner.SeedStatus.Retain(All);
        foreach (var (joinedEndpoint, _) in _nodesByEndpoint)
        {
            if (!resolved.Contains(joinedEndpoint))
            {
                _nodesByEndpoint.TryRemove(joinedEndpoint, out _);
            }
        }

        if (!configured.SetEquals(_endpoints))
        {
            _endpoints = [.. configured];
            Resolved?.Invoke();
        }

        return missing;
    }

    private List<string> GetSeeds(bool includeGuessed)
    {
        lock (_gate)
        {
            return [.. _seeds.Where(seed => includeGuessed || !seed.Value).Select(seed => seed.Key).Union(_provided, StringComparer.Ordinal)];
        }
    }

    /// <summary>Whether a known member listens at an endpoint. This scans the view, to avoid allocating a set of all members for each call.</summary>
    private bool IsKnown(ClusterView view, NodeEndpoint endpoint, bool onlyAlive = false)
    {
        var hasJoinedThrough = _nodesByEndpoint.TryGetValue(endpoint, out var acceptedById);
        foreach (var member in view.Members)
        {
            var hasWantedState = onlyAlive ? member.State == MemberState.Alive : member.IsPresent;
            if (member.IsLocal || !hasWantedState)
            {
                continue;
            }

            if (member.Endpoint.SharesAddressWith(endpoint) || (hasJoinedThrough && member.Id == acceptedById))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A seed with the endpoints at which no known member listens. The list is empty if the name does not resolve.</summary>
    private sealed record MissingSeed(string Address, List<NodeEndpoint> Endpoints, bool HasOtherMembers);
}
