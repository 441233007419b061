using Gossip.Swim;
using Gossip.Tests.Node;
using Gossip.Tests.Swim;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>A refused join leaves no member behind on either side.</summary>
[Virtual]
public sealed class JoinRefusalTests
{
    private const long Token = 7;
    private const int Rounds = 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void Host_keeps_no_entry_of_a_newcomer_that_refuses_it()
    {
        var host = EngineHarness.Started('a', 'c');
        var newcomer = new EngineHarness(TestNodes.Options('b') with { AcceptsApplicationVersion = _ => false });
        newcomer.Do((engine, now) => engine.Start(now, joining: true));
        newcomer.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), Token));

        host.ExchangeStreams(newcomer);
        host.Advance(host.Options.Timing.ProbeInterval * Rounds);

        Assert.Equal(JoinStatus.VersionMismatch, Assert.Single(newcomer.Events, item => item.Kind == EngineEventKind.JoinSettled).Status);
        Assert.False(host.Engine.Table.TryFind(TestNodes.Id('b'), out _));
        Assert.DoesNotContain(host.Take(), packet => packet.To == TestNodes.Endpoint('b'));
        Assert.Equal(1, newcomer.Engine.Table.Count);
    }

    [Fact]
    public async Task Join_refused_by_the_newcomers_version_check_adds_no_member()
    {
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAloneAsync(options => options.ApplicationVersion = "1.0");
        var newcomer = await cluster.AddAloneAsync(options => options.AcceptApplicationVersion = version => version != "1.0");

        var result = Assert.Single(await newcomer.JoinAsync([host.Address()], Cancellation));

        Assert.Equal(JoinFailure.VersionMismatch, result.Failure);
        Assert.Contains("ApplicationVersion", result.Error!.Message, StringComparison.Ordinal);
        Assert.Single(host.View.Members);
        Assert.Single(newcomer.View.Members);
    }

    [Fact]
    public void Host_adds_a_newcomer_only_after_it_accepts_the_reply()
    {
        var host = EngineHarness.Started('a');
        var newcomer = Asking('b', host, out var reply);

        Assert.Equal(1, host.Engine.Table.Count);
        newcomer.Receive(new PacketSource(TestNodes.Endpoint('a'), 1), reply);
        host.ExchangeStreams(newcomer);

        Assert.Equal(MemberState.Alive, host.Member('b').State);
        Assert.Equal(["mine"], host.Member('b').Metadata.Tags);
    }

    private static EngineHarness Asking(char name, EngineHarness host, out byte[] reply)
    {
        var newcomer = new EngineHarness(name);
        newcomer.Do((engine, now) => engine.Start(now, joining: true));
        newcomer.Do((engine, now) => engine.ChangeMetadata(now, [new(Gossip.Swim.MetadataKind.Tag, "mine", true)]));
        newcomer.Do((engine, now) => engine.Join(now, host.Options.Endpoint, Token));
        host.Receive(new PacketSource(default, 1), newcomer.Take().Single().Bytes);
        reply = host.Take().Single().Bytes;
        return newcomer;
    }
}
