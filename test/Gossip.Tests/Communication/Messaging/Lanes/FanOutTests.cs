using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>A reliable message to several nodes.</summary>
[Virtual]
public sealed class FanOutTests : IDisposable
{
    private const int Type = MessagingCluster.Type;

    private readonly MessagingCluster _cluster = new() { HoldsTime = true, Meter = new Meter(nameof(FanOutTests)) };
    private readonly TestNode _sender;
    private readonly TestNode[] _workers;

    public FanOutTests()
    {
        _sender = _cluster.Add([]);
        _workers = [_cluster.Add(["worker"]), _cluster.Add(["worker"]), _cluster.Add(["worker"])];
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _cluster.Meter!.Dispose();

    [Fact]
    public async Task Each_call_reports_its_own_targets_and_outcomes()
    {
        FailOnDemand();

        // All have the same first target, which keeps the latest result.
        (int[] To, int Failing)[] calls =
        [
            ([0, 1, 2], 0), ([0, 1, 2], 0), ([0, 1, 2], 0b100), ([0, 1, 2], 0b010), ([0, 1, 2], 0b001), ([0, 1, 2], 0b111), ([0, 1, 2], 0),
            ([0, 1], 0), ([0, 2], 0), ([0], 0), ([0], 0b001), ([0, 1], 0), ([0, 1, 2], 0),
        ];
        foreach (var (to, failing) in calls)
        {
            var result = await _cluster.Run(SendAsync(Target.Nodes(to.Select(i => _workers[i].Id)), failing)).InTime();

            Assert.Equal(to.Select(i => _workers[i].Self), result.Targets.Select(static target => target.Target));
            Assert.Equal(to.Select(i => Fails(i, failing) ? SendOutcome.Failed : SendOutcome.Handled), result.Targets.Select(static target => target.Outcome));
            Assert.Equal(failing == 0, result.Succeeded);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Unknown_node_is_unreachable_and_the_others_get_the_message(int position)
    {
        FailOnDemand();
        var unknown = _workers[position];
        _cluster.Nodes.Remove(unknown);
        _cluster.Publish();

        var result = await _cluster.Run(SendAsync(Target.Nodes(_workers.Select(static node => node.Id)), failing: 0)).InTime();

        Assert.Equal(_workers.Select(static node => node.Id), result.Targets.Select(static target => target.Target.Id));
        Assert.Equal(
            _workers.Select(node => node == unknown ? SendOutcome.Unreachable : SendOutcome.Handled), result.Targets.Select(static target => target.Outcome));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Cancellation_ends_only_its_own_call_while_one_handler_hangs(int hanging)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var node in _workers)
        {
            node.Messages.Handle(Type, (_, _) => new ValueTask(node == _workers[hanging] ? release.Task : Task.CompletedTask));
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var cancelled = _sender.Messages.SendAsync(Target.Tag("worker"), Type, MessagePayload.Empty, new SendOptions(), cancellation.Token).AsTask();
        var other = SendAsync(Target.Tag("worker"), failing: 0);
        await _cluster.RunUntil(() => _sender.Messages.Service.InFlight == 2 && _workers[hanging].Messages.Service.RunningHandlers == 2).InTime();
        Assert.False(cancelled.IsCompleted);

        await cancellation.CancelAsync();

        await _cluster.RunUntil(() => cancelled.IsCompleted).InTime();
        var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.Equal(cancellation.Token, error.CancellationToken);
        Assert.True(cancelled.IsCanceled);
        Assert.Equal(1, _sender.Messages.Service.InFlight);
        release.SetResult();
        Assert.True((await _cluster.Run(other).InTime()).Succeeded);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Own_handler_that_hangs_times_out_in_its_place_or_is_cancelled(int own)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var node in _workers)
        {
            node.Messages.Handle(Type, (_, _) => new ValueTask(node == _workers[own] ? release.Task : Task.CompletedTask));
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var (messages, all, options) = (_workers[own].Messages, Target.Tag("worker").IncludingSelf(), new SendOptions());
        var timedOut = messages.SendAsync(all, Type, MessagePayload.Empty, options, Token).AsTask();
        var cancelled = messages.SendAsync(all, Type, MessagePayload.Empty, options, cancellation.Token).AsTask();
        await _cluster.RunUntil(() => messages.Service is { InFlight: 0, RunningHandlers: 2 }).InTime();

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.InTime());
        Assert.False(timedOut.IsCompleted);
        _cluster.Clock.Advance(options.Timeout);

        Assert.Equal(
            _workers.Select(node => (node.Self, node == _workers[own] ? SendOutcome.TimedOut : SendOutcome.Handled)),
            (await timedOut.InTime()).Targets.Select(static target => (target.Target, target.Outcome)));
        release.SetResult();
    }

    [Fact]
    public async Task Failure_beyond_the_sample_is_recorded_once()
    {
        ConcurrentQueue<string> recorded = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter == _cluster.Meter && instrument.Name == "messaging.client.operation.duration")
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) =>
            recorded.Enqueue($"{tags.ToArray().FirstOrDefault(static tag => tag.Key == "error.type").Value}"));
        listener.Start();
        _sender.Meter.Begin(_sender.Id.Prefix);
        FailOnDemand();
        var workers = Target.Tag("worker");
        await _cluster.Run(SendAsync(workers, failing: 0)).InTime(); // begins the second, which never ends
        await _cluster.Run(Task.WhenAll(Enumerable.Range(0, MessageSeries.FullRate).Select(_ => SendAsync(workers, failing: 0)))).InTime();
        recorded.Clear();

        await _cluster.Run(SendAsync(workers, failing: 0)).InTime();
        await _cluster.Run(SendAsync(workers, failing: 0b110)).InTime();
        await _cluster.Run(SendAsync(Target.Nodes(NodeId.Derive("test", "one"), NodeId.Derive("test", "two")), failing: 0)).InTime(); // ends at once

        Assert.Equal("Failed,Unreachable", string.Join(',', recorded));
    }

    private static bool Fails(int worker, int failing) => (failing & (1 << worker)) != 0;

    private void FailOnDemand()
    {
        foreach (var (index, node) in _workers.Index())
        {
            node.Messages.Handle(Type, (context, _) => Fails(index, context.ReadBytes().Span[0]) ? throw new InvalidOperationException() : default);
        }
    }

    /// <summary>Sends a message that has one bit for each worker that must fail.</summary>
    private Task<SendResult> SendAsync(Target target, int failing) =>
        _sender.Messages.SendAsync(target, Type, MessagePayload.FromBytes(new[] { (byte)failing }), new SendOptions(), Token).AsTask();
}
