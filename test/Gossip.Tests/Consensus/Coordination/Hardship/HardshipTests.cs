using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>The thread pool of every node runs nothing at all.</summary>
[Real]
public sealed class StarvedProcessTests : HardshipScenario
{
    private protected override Task BeginAsync() => Task.WhenAll(Nodes.Select(static node => node.DoAsync("starve")));
}

/// <summary>All nodes stand still again and again, as under a processor quota. A stall comes sooner than a lease can end.</summary>
[Real]
public sealed class StalledProcessTests : HardshipScenario
{
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(0.7);
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(3.5);

    private readonly TaskCompletionSource _ended = new();
    private Task _stalling = Task.CompletedTask;

    private protected override double Slowdown => Period / (Period - Stall);

    public override async ValueTask DisposeAsync()
    {
        _ended.SetResult();
        await _stalling;
        await base.DisposeAsync();
    }

    private protected override Task BeginAsync()
    {
        // On a thread of its own, so that a busy pool in this process does not prolong a stall.
        _stalling = StarvedPool.OnOwnThreadAsync(() =>
        {
            while (!_ended.Task.Wait(Period - Stall))
            {
                Nodes.ToList().ForEach(static node => node.Pause());
                _ended.Task.Wait(Stall);
                Nodes.ToList().ForEach(static node => node.Resume());
            }
        });
        return Task.CompletedTask;
    }
}

/// <summary>The link between the holder of the lock and one voter is silent.</summary>
[Real]
public sealed class CutLinkProcessTests : HardshipScenario
{
    private protected override CuttableLinks Links { get; } = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await Links.DisposeAsync();
    }

    private protected override Task FocusAsync(NodeProcess holder, NodeProcess voter)
    {
        Links.Heal();
        Links.Cut(holder.Id, voter.Id);
        return Task.CompletedTask;
    }
}

/// <summary>The holder of the lock has 3000 writes to the store in progress at all times.</summary>
/// <remarks>
/// The flood takes all the processor time that it gets. Beside it, the nodes of other tests would have a second hardship, and so would its own.
/// </remarks>
[Collection(nameof(FloodedProcessTests))]
[CollectionDefinition(nameof(FloodedProcessTests), DisableParallelization = true)]
[Real]
public sealed class FloodedProcessTests : HardshipScenario
{
    private protected override Task FocusAsync(NodeProcess holder, NodeProcess voter) => holder.DoAsync("flood");
}
