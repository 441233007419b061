using Gossip.Messaging;
using Gossip.Silos;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Three workers, 0 to 2, and the senders after them. No worker publishes a new number during a test.</summary>
[Virtual]
public sealed class LeastTests
{
    private const int Type = MessagingCluster.Type;
    private const int Workers = 3;

    private readonly MessagingCluster _cluster = new();
    private readonly int[] _jobs = new int[Workers];
    private int? _refusing;

    public LeastTests()
    {
        foreach (var index in Enumerable.Range(0, Workers))
        {
            var worker = _cluster.Add(["worker"]).Messages;
            worker.Handle(Type, (_, _) => Take(index));
            worker.HandleRequest(Type, async (_, _) =>
            {
                await Take(index);
                return MessagePayload.Empty;
            });
        }
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Created anew for each job, as programs do.</summary>
    private static Target Least => Target.Least("jobs", Target.Tag("worker"));

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task Burst_gives_no_idle_worker_more_than_half(int senderCount)
    {
        var senders = AddSenders(senderCount);
        Publish(0, 0, 0);
        for (var burst = 0; burst < 100; burst++)
        {
            Array.Clear(_jobs);

            await _cluster.Run(Task.WhenAll(Enumerable.Range(0, 30).Select(job => RequestAsync(senders[job % senderCount]))));

            Assert.Equal(30, _jobs.Sum());
            Assert.InRange(_jobs.Max(), 10, 15);
            _cluster.Clock.Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(10, 50)]
    [InlineData(10, 1000)]
    [InlineData(1, 1)]
    [InlineData(1, 20)]
    [InlineData(1, 1000)]
    [InlineData(0.2, 100)]
    public async Task Worker_with_twice_the_number_gets_at_most_half_of_a_share(double number, int jobsPerSecond)
    {
        var sender = AddSenders(1)[0];
        Publish(number, number, 2 * number);

        for (var job = 0; job < 3000; job++)
        {
            await _cluster.Run(RequestAsync(sender));
            _cluster.Clock.Advance(TimeSpan.FromSeconds(1.0 / jobsPerSecond));
        }

        Assert.InRange(2 * _jobs[2], 0, Math.Min(_jobs[0], _jobs[1]));
    }

    [Fact]
    public async Task Burst_spares_a_busy_worker_and_does_not_bury_the_only_idle_one()
    {
        var sender = AddSenders(1)[0];
        Publish(0, 1, 100);

        await _cluster.Run(Task.WhenAll(Enumerable.Range(0, 30).Select(_ => RequestAsync(sender))));

        Assert.Equal(0, _jobs[2]);
        Assert.InRange(_jobs[0], 15, 24);
    }

    [Fact]
    public async Task Member_without_a_number_and_a_cordoned_silo_and_a_suspect_come_last_in_that_order()
    {
        var sender = AddSenders(1)[0];
        Publish(1000, "many", 0);
        var cordoned = new Dictionary<string, MetadataValue> { ["jobs"] = 0, [SiloMetadata.AddressKey] = "a", [SiloMetadata.CordonKey] = "cordoned" };
        _cluster.Nodes[2].Metadata = new(cordoned);

        for (var expected = 0; expected < Workers; expected++)
        {
            _cluster.Publish();
            Array.Clear(_jobs);
            await _cluster.Run(Task.WhenAll(Enumerable.Range(0, 10).Select(_ => RequestAsync(sender))));
            Assert.Equal(10, _jobs[expected]);
            _cluster.Nodes[expected].State = MemberState.Suspect;
        }
    }

    [Fact]
    public async Task Refused_job_goes_to_the_next_worker()
    {
        var sender = AddSenders(1)[0];
        Publish(0, 100, 200);
        _refusing = 0;

        for (var job = 0; job < 10; job++)
        {
            await _cluster.Run(RequestAsync(sender));
            (await _cluster.Run(sender.SendAsync(Least, Type, MessagePayload.Empty, cancellationToken: Token).AsTask())).EnsureHandled();
        }

        Assert.Equal([0, 20, 0], _jobs);
    }

    private static Task<MessagePayload> RequestAsync(GossipMessaging sender) =>
        sender.RequestAsync(Least, Type, MessagePayload.Empty, cancellationToken: Token);

    private ValueTask Take(int worker)
    {
        _jobs[worker] += worker == _refusing ? throw new AnswerException(Answer.Refused(Refusal.TargetQueueFull)) : 1;
        return default;
    }

    private List<GossipMessaging> AddSenders(int count) => [.. Enumerable.Range(0, count).Select(_ => _cluster.Add([]).Messages)];

    private void Publish(params MetadataValue[] numbers)
    {
        foreach (var (node, number) in _cluster.Nodes.Zip(numbers))
        {
            node.Metadata = new(new Dictionary<string, MetadataValue> { ["jobs"] = number });
        }

        _cluster.Publish();
    }
}
