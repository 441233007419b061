using Gossip.Discovery;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>Keeps reading the platform's list of all nodes, for the registers and the verdicts. A busy thread pool only makes the list unknown.</summary>
internal sealed class NodeListReader(NodeContext node, CompleteSeedLookup seeds, PortCheck check) : INodeService, IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Instant _startedAt = node.TimeProvider.GetInstant();
    private readonly DelistedMemberFinder _delistings = new();
    private readonly VacantAddressFinder _vacancies = new(check);
    private volatile NodeList _list = new();
    private Task _reading = Task.CompletedTask;
    private TimeSpan _usableAt;
    private bool _hasWarned;

    private TimeSpan Now => node.TimeProvider.Since(_startedAt);

    /// <summary>Gets what is known now. Thread-safe.</summary>
    public NodeList Read() => _list.At(Now);

    public void Start() => _reading = node.Guard.Watch(Task.Run(RunAsync));

    public async ValueTask DisposeAsync() => await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RunAsync()
    {
        while (true)
        {
            var before = _list;
            var time = Now;
            try
            {
                _list = before.With(time, await seeds.LookUpAsync(node.Endpoint, node.Stopped).WaitAsync(node.Stopped).ConfigureAwait(false), node.Endpoint);
            }
            catch (Exception e) when (!node.Stopped.IsCancellationRequested)
            {
                _list = before.WithFailure(e.Message);
            }

            if (before.PlatformListState == PlatformListState.Listed && _list.PlatformListState != PlatformListState.Listed)
            {
                PaxosLog.Unlisted(node.Logger, node.Endpoint.ToString());
            }

            WarnIfUnusable(time);
            if (_list.Problem is null && !_list.Nodes.SetEquals(before.Nodes) && !_list.Nodes.Any(listed => node.Runtime.Seeds.IsAlive(node.View, listed)))
            {
                // No listed node is a member, so the list cannot lead them to this cluster. This node must contact them before they create a second table.
                await node.Runtime.Seeds.PollProvidersAsync(node.Stopped).ConfigureAwait(false);
                await node.Runtime.Seeds.ResolveAsync(node.Stopped).ConfigureAwait(false);
            }

            if (_delistings.Update(time, _list, node.View) is { } unlisted)
            {
                await node.Runtime.Pump.CallAsync((engine, _) => engine.Verdicts.OnList(unlisted), node.Stopped).ConfigureAwait(false);
            }

            var pause = Task.Delay(Pause, node.TimeProvider, node.Stopped);
            using var deadline = new CancellationTokenSource(Pause, node.TimeProvider);
            using var stopping = node.Stopped.Register(deadline.Cancel);
            _list = _list with { Vacant = await _vacancies.FindAsync(Now, _list, node.View, deadline.Token).ConfigureAwait(false) };
            await pause.ConfigureAwait(false);
        }
    }

    /// <summary>Warns once when the list is unusable for longer than a cache can explain. A starting silo has no health endpoint yet.</summary>
    private void WarnIfUnusable(TimeSpan time)
    {
        if (_list.Problem is not { } problem)
        {
            _usableAt = time;
            _hasWarned = false;
        }
        else if (!_hasWarned && time - _usableAt >= NodeList.MaxLag)
        {
            _hasWarned = true;
            PaxosLog.ListUnusable(node.Logger, problem);
        }
    }
}
