using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Tables;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Paxos.Running;

public sealed class PaxosPumpTests
{
    private static readonly TimeSpan Call = TimeSpan.FromSeconds(5);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The timer fires after the running pump has read the time for the last time.</summary>
    [Fact]
    public async Task A_timer_that_fires_while_the_pump_runs_is_not_lost()
    {
        var clock = new HastyClock();
        var outbox = new PaxosOutbox();
        var ended = new TaskCompletionSource<ClientResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        var pump = new PaxosPump(
            Engine(outbox),
            outbox,
            said =>
            {
                if (said.Results is [var result, ..])
                {
                    ended.TrySetResult(result);
                }
            },
            clock)
        {
            Failed = error => ended.TrySetException(error),
        };
        pump.Start();
        pump.Post((engine, now) =>
        {
            engine.Change(now, new Ticket(1), new byte[1], now + Call);
            clock.FiresAtOnce = true;
        });
        Assert.Equal(ClientStatus.NotSent, (await ended.Task.InTime()).Status);
        await pump.DisposeAsync();
    }

    [Fact]
    public async Task Pump_ends_after_an_error_even_if_reporting_it_fails()
    {
        var errors = 0;
        var outbox = new PaxosOutbox();
        var pump = new PaxosPump(Engine(outbox), outbox, _ => throw new InvalidOperationException("broken"), TimeProvider.System)
        {
            Failed = _ => Interlocked.Increment(ref errors),
        };
        pump.Start();
        await pump.Ended.InTime();
        Assert.Equal(2, errors);
        Assert.False(pump.TryPost(static (_, _) => { }, 1));
        await pump.DisposeAsync().AsTask().WaitAsync(Token);
    }

    [Fact]
    public async Task Pump_refuses_posts_when_its_queue_is_full()
    {
        var outbox = new PaxosOutbox();
        var pump = new PaxosPump(Engine(outbox), outbox, _ => { }, TimeProvider.System); // not started: nothing is run
        const int Large = 16 * 1024 * 1024;
        var taken = Enumerable.Range(0, 8).Count(_ => pump.TryPost(static (_, _) => { }, Large));
        Assert.Equal(3, taken); // with what they cost beyond their bytes
        var small = 0;
        while (pump.TryPost(static (_, _) => { }, 1))
        {
            small++;
        }

        Assert.InRange(small, 1, Large / 256);
        await pump.DisposeAsync();
    }

    private static PaxosEngine Engine(PaxosOutbox outbox)
    {
        var acceptor = PaxosCluster.Id(1);
        return new PaxosEngine(
            new PaxosSetup
            {
                Self = PaxosCluster.Life(1),
                Acceptor = acceptor,
                Address = Gossip.Primitives.NodeEndpoint.From(System.Net.IPAddress.Loopback, 1),
                Cluster = "pump",
                Format = TableFormat.Instance,
                Bootstrap = BootstrapPlan.Never,
                OffersVote = false,
                RandomSeed = 1,
                VoterTiming = new VoterTiming { Period = TimeSpan.FromHours(1) },
            },
            new Acceptor(acceptor),
            outbox);
    }

    /// <summary>A clock whose timers fire as soon as they are set, on request. The time then moves to their due time.</summary>
    private sealed class HastyClock : TimeProvider
    {
        private long _now;

        public bool FiresAtOnce { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _now);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => new Timer(this, () => callback(state));

        private sealed class Timer(HastyClock clock, Action run) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                if (clock.FiresAtOnce && dueTime > TimeSpan.Zero)
                {
                    Interlocked.Add(ref clock._now, dueTime.Ticks);
                    run();
                }

                return true;
            }

            public void Dispose()
            {
            }

            public ValueTask DisposeAsync() => ValueTask.CompletedTask;
        }
    }
}
