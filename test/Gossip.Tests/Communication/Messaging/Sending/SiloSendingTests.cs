using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Tests what the world's scenario of silos does not play: older silos, libraries, and limits.</summary>
[Virtual]
public sealed class SiloSendingTests
{
    private const int Type = MessagingCluster.Type;

    private readonly MessagingCluster _cluster = MessagingCluster.Of(4, options: new() { MaxPending = 8 });

    public SiloSendingTests()
    {
        _cluster.Nodes.ForEach(static node =>
            node.Metadata = new(new Dictionary<string, MetadataValue> { ["orleans.silo"] = $"{node.Id}" }));
        _cluster.Publish();
        Sender.HostLink.Follow(_cluster.Nodes.ToDictionary(static node => $"{node.Id}", static _ => MessageHostState.Active));
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GossipMessaging Sender => _cluster.Nodes[0].Messages;

    [Fact]
    public void Silo_that_only_gossip_calls_dead_stays_for_the_application_and_not_for_libraries()
    {
        _cluster.Nodes[1].State = MemberState.Dead;
        _cluster.Publish();
        Assert.Equal((4, 3, 2), (Sender.HostLink.Silos.Count, Count(Type), Count(MessageTypeNumber.FirstLibrary)));

        Sender.HostLink.Follow(new Dictionary<string, MessageHostState> { [$"{_cluster.Nodes[1].Id}"] = MessageHostState.Dead });
        Assert.Equal((3, 2), (Sender.HostLink.Silos.Count, Count(Type)));

        int Count(int type) => Sender.Service.Sender.Resolve(Target.All, type).Length;
    }

    [Fact]
    public async Task Silos_that_stop_without_a_notice_fail_no_call()
    {
        foreach (var node in _cluster.Nodes)
        {
            var isStopping = node != _cluster.Nodes[3];
            node.Messages.Handle(Type, (_, _) => isStopping ? throw new AnswerException(Answer.Refused(Refusal.Stopping)) : default);
            node.Messages.HandleRequest(Type, (_, _) => isStopping ? throw new AnswerException(Answer.Refused(Refusal.Stopping)) : default);
        }

        var inTurn = Target.RoundRobin(Target.All);
        foreach (var target in new[] { Target.All, inTurn, inTurn, inTurn })
        {
            Assert.True(await SendAsync(target) is { Succeeded: true, Targets.Length: 1 });
            await _cluster.Run(Sender.RequestAsync(target, Type, MessagePayload.Empty, cancellationToken: Token));
        }

        Assert.True(
            await _cluster.Run(Sender.RequestEachAsync(Target.All, Type, default, cancellationToken: Token).ToListAsync(Token).AsTask())
                is [{ Succeeded: true }]);
        Assert.Equal(SendOutcome.Refused, (await SendAsync(Target.Node(_cluster.Nodes[1].Id))).Targets[0].Outcome);
    }

    [Fact]
    public async Task Messages_that_wait_for_a_silent_silo_leave_room_for_the_others()
    {
        var (silent, other) = (_cluster.Nodes[1], _cluster.Nodes[2]);
        _cluster.Nodes.ForEach(static node => node.Messages.Handle(Type, static (_, _) => default));
        _cluster.Network.Cut = (from, to, _) => from == silent || to == silent.LocalEndpoint;
        Assert.False((await SendAsync(Target.Node(silent.Id))).Succeeded);

        var patient = new SendOptions { Timeout = TimeSpan.FromMinutes(1) };
        var waiting = Enumerable.Range(0, 20).Select(_ => Sender.SendAsync(Target.Node(silent.Id), Type, default, patient, Token).AsTask()).ToArray();
        Assert.True((await SendAsync(Target.Node(other.Id))).Succeeded);

        _cluster.Network.Cut = static (_, _, _) => false;
        Assert.All(await _cluster.Run(Task.WhenAll(waiting)), static sent => Assert.True(sent.Succeeded));
    }

    private Task<SendResult> SendAsync(Target target, MessagePayload payload = default) => _cluster.Run(Sender.SendAsync(target, Type, payload).AsTask());
}
