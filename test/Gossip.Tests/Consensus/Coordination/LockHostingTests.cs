using Gossip.Coordination;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Locks on real nodes, where <c>NodeLocks</c> completes the requests.</summary>
[Virtual]
public sealed class LockHostingTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Lock_goes_to_the_next_in_line_when_it_is_released()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var first = await CoordinationNodes.LockAsync(nodes[0]);
        var waiting = CoordinationNodes.LockAsync(nodes[1]);
        Assert.Null(await nodes[2].Coordination.AcquireAsync("job", LockSharing.Exclusive, TimeSpan.Zero, Token));
        await first.ConfirmAsync(Token);
        Assert.True(first.IsHeld);
        await first.ReleaseAsync();
        Assert.True(first.Lost.IsCancellationRequested);
        var second = await waiting;
        Assert.True(second.IsHeld && second.Token > first.Token);
        await Assert.ThrowsAsync<LockLostException>(async () => await first.ConfirmAsync(Token));
    }

    [Fact]
    public async Task Lock_of_a_killed_coordinator_goes_to_the_next_in_line()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        var coordinator = await nodes.CoordinatorAsync();
        var first = await CoordinationNodes.LockAsync(coordinator);
        var waiting = CoordinationNodes.LockAsync(nodes.Nodes.First(node => node != coordinator));
        await nodes.KillAsync(coordinator);
        Assert.True(first.Lost.IsCancellationRequested);
        var second = await waiting.WaitAsync(TimeSpan.FromMinutes(1), VirtualRun.TimeOfTest, Token); // TakeoverTests measures the time that it takes
        Assert.True(second.Token > first.Token);
    }

    [Fact]
    public async Task Calls_fail_or_wait_without_a_majority()
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable: true);
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        await nodes.KillAsync(nodes[2]);
        await nodes.KillAsync(nodes[1]);

        var waiting = nodes[0].Locks.AcquireAsync("job", cancellationToken: Token);
        var failures = await Task.WhenAll(
            Assert.ThrowsAsync<CoordinationUnavailableException>(() => nodes[0].Store.SetAsync("color", "red", cancellationToken: Token)),
            Assert.ThrowsAsync<CoordinationUnavailableException>(() => nodes[0].Store.GetAsync("color", Token)),
            Assert.ThrowsAsync<CoordinationUnavailableException>(() => nodes[0].Locks.TryAcquireAsync("other", cancellationToken: Token)));

        Assert.Equal([true, false, false], failures.Select(static failure => failure.MayHaveHappened));
        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public async Task Client_takes_a_lock_and_waits_for_one()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var client = await nodes.StartClientAsync();
        var first = await CoordinationNodes.LockAsync(client);
        var waiting = CoordinationNodes.LockAsync(nodes[1]);
        await first.ReleaseAsync();
        var second = await waiting;
        waiting = CoordinationNodes.LockAsync(client);
        await second.ReleaseAsync();
        Assert.True((await waiting).Token > second.Token);
    }

    [Fact]
    public async Task Lock_can_be_waited_for_without_end()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var first = await CoordinationNodes.LockAsync(nodes[0]);
        var waiting = nodes[1].Locks.TryAcquireAsync("job", TimeSpan.MaxValue, cancellationToken: Token);
        await first.ReleaseAsync();
        Assert.NotNull(await waiting);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tokens_rise_when_all_nodes_restart(bool isDurable)
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable);
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        var token = (await CoordinationNodes.LockAsync(nodes[0])).Token;
        foreach (var node in nodes.Nodes.ToArray())
        {
            await nodes.KillAsync(node);
        }

        await nodes.StartVotersAsync(isDurable);
        Assert.Equal(isDurable ? "blue" : null, await CoordinationNodes.GetAsync(nodes[0], "color"));
        Assert.True((await CoordinationNodes.LockAsync(nodes[1])).Token > token);
    }

    /// <summary>The pump publishes a view, and then tells the registers. It is held between the two here.</summary>
    [Fact]
    [Real]
    public async Task Status_and_recovery_know_a_death_as_soon_as_the_view_shows_it()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var survivor = nodes[0];
        await CoordinationNodes.SetAsync(survivor, "color", "blue");
        await Task.WhenAll(nodes.Nodes.Skip(1).ToArray().Select(nodes.KillAsync));

        Task<TableStatus> status = null!;
        Task<TableSuccession> recovery = null!;
        await survivor.Runtime.Pump.CallAsync(
            (_, _) =>
            {
                var view = survivor.View;
                survivor.Runtime.Views.Publish(
                    new ClusterView(
                        view.Version + 1,
                        view.Local,
                        [.. view.Members.Select(static member => member.IsLocal ? member : member with { State = MemberState.Dead })]));
                (status, recovery) = (survivor.GetTableStatusAsync(Token), survivor.CoordinationRecovery.RecoverAsync(Token));
                SpinWait.SpinUntil(() => status.IsCompleted && recovery.IsCompleted, TimeSpan.FromMinutes(1));
            },
            Token);

        Assert.Equal(1, (await recovery.InTime()).Ordinal);
        Assert.False((await status).HasQuorum);
    }

    [Fact]
    public async Task Recovered_register_grants_a_lock_after_its_holder_has_lost_it()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        var first = await CoordinationNodes.LockAsync(nodes[0]);
        foreach (var node in nodes.Nodes.Skip(1).ToArray())
        {
            await nodes.KillAsync(node);
        }

        await Awaiting.UntilAsync(
            async () => !(await nodes[0].GetTableStatusAsync(Token)).HasQuorum && !(await nodes[0].GetCoordinationStatusAsync(Token))!.HasQuorum);
        await nodes[0].TableRecovery.RecoverAsync(Token);
        var succession = await nodes[0].CoordinationRecovery.RecoverAsync(Token);
        Assert.Equal(succession.Successor, (await nodes[0].GetCoordinationStatusAsync(Token))!.Incarnation);
        var newcomer = await nodes.StartVoterAsync(1, isDurable: false);
        var second = await CoordinationNodes.LockAsync(newcomer);
        Assert.True(first.Lost.IsCancellationRequested);
        Assert.True(second.Token > first.Token);
        Assert.Equal("blue", await CoordinationNodes.GetAsync(newcomer, "color"));
    }
}
