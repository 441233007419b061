using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>The versions that may join.</summary>
public sealed class JoinVersionTests
{
    private const long Token = 7;

    private static readonly ProtocolVersions Old = new(1, 1);
    private static readonly ProtocolVersions New = new(2, 2);

    [Fact]
    public void Statement_has_fixed_bytes_and_keeps_unknown_features()
    {
        var statement = TestNodes.Says('b', MemberState.Alive) with { Features = (NodeFeatures)0x8001 };
        var golden = Convert.FromHexString("0a10000000000000000000000000000000621001" + "2001" + "2a060a0000622cf7" + "68818002");
        Assert.Equal(Convert.ToHexStringLower(golden), Convert.ToHexStringLower(Encode(statement)));
        Assert.True(MemberStatement.TryRead(golden, out var read));
        Assert.Equal((NodeFeatures)0x8001, read.Features);

        // A node that receives the statement passes it on unchanged.
        var a = EngineHarness.Started('a');
        a.Hear('c', statement);
        Assert.Equal(golden, Encode(a.Member('b').ToStatement(Instant.Zero, history: false)));
        Assert.Equal((NodeFeatures)0x8001, a.Member('b').Features);
    }

    [Fact]
    public void Later_release_that_still_reads_this_version_joins() =>
        Assert.Equal(JoinStatus.Accepted, Join(Newcomer('b', new(1, 2)), Started('a', Old)).Status);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 9)]
    public void Join_without_a_common_version_fails_and_names_both_ranges(byte min, byte max)
    {
        var (host, newcomer) = (Started('a', New), Newcomer('b', new(min, max)));

        var settled = Join(newcomer, host);

        var theirs = new ProtocolVersions(min, max);
        Assert.Equal(JoinStatus.VersionMismatch, settled.Status);
        Assert.Contains($"reads {theirs}, but the other one reads 2", settled.Reason, StringComparison.Ordinal);
        var refused = Assert.Single(host.Events, item => item.Kind == EngineEventKind.NewcomerRefused);
        Assert.Contains($"reads 2, but the other one reads {theirs}", refused.Reason, StringComparison.Ordinal);
        Assert.Equal(newcomer.Options.Self, refused.Subject);
        Assert.Equal((1, 1), (host.Engine.Table.Count, newcomer.Engine.Table.Count));
    }

    [Fact]
    public void Host_learns_why_a_node_rejects_its_application_version()
    {
        var host = Started('a', Old, options => options with { ApplicationVersion = "1.0\n2" });
        var newcomer = new EngineHarness(TestNodes.Options('b') with { ApplicationVersion = "3.0", AcceptsApplicationVersion = _ => false });
        newcomer.Do((engine, now) => engine.Start(now, joining: true));

        var settled = Join(newcomer, host);

        Assert.Equal(JoinStatus.VersionMismatch, settled.Status);
        Assert.Contains("application version '1.0 2'", settled.Reason, StringComparison.Ordinal);
        var declined = Assert.Single(host.Events, item => item.Kind == EngineEventKind.NewcomerRefused);
        Assert.Contains("it withdrew its request to join", declined.Reason, StringComparison.Ordinal);
        Assert.Contains("3.0", declined.Reason, StringComparison.Ordinal);
        Assert.Equal((1, 1), (host.Engine.Table.Count, newcomer.Engine.Table.Count));

        // A repeated or unrequested reply is ignored.
        host.Receive('c', (ref WireWriter writer) => JoinMessage.Write(ref writer, MessageKind.JoinReply, 9, JoinStatus.VersionMismatch, 0, Old, "", null));
        Assert.Single(host.Events, item => item.Kind == EngineEventKind.NewcomerRefused);
    }

    private static byte[] Encode(MemberStatement statement)
    {
        var writer = new WireWriter(new byte[256]);
        statement.WriteFields(ref writer);
        return writer.Written.ToArray();
    }

    private static EngineHarness Started(char name, ProtocolVersions versions, Func<EngineOptions, EngineOptions>? change = null)
    {
        var options = TestNodes.Options(name) with { Versions = versions };
        var harness = new EngineHarness(change?.Invoke(options) ?? options);
        harness.Do((engine, now) => engine.Start(now, joining: false));
        harness.Take();
        return harness;
    }

    private static EngineHarness Newcomer(char name, ProtocolVersions versions)
    {
        var harness = new EngineHarness(TestNodes.Options(name) with { Versions = versions });
        harness.Do((engine, now) => engine.Start(now, joining: true));
        return harness;
    }

    private static EngineEvent Join(EngineHarness newcomer, EngineHarness host)
    {
        newcomer.Do((engine, now) => engine.Join(now, host.Options.Endpoint, Token));
        host.ExchangeStreams(newcomer);
        return newcomer.Events.Single(item => item.Kind == EngineEventKind.JoinSettled);
    }
}
