using System.Diagnostics;
using System.Text;
using Gossip;
using Gossip.Codecs;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A newer program sends a case that the silo lacks. One process has all types, so the test renames the case in the bytes.</summary>
[Real]
public sealed class UnknownCaseTests : IAsyncDisposable
{
    private const string Expected = "does not know the type 'gift' as a kind of 'memo'. The receiver may be older than the sender";

    private readonly DatabaseCluster _cluster = new(Database.Redis);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Error_and_span_and_log_name_the_case()
    {
        var messages = (await _cluster.AddSiloAsync(static silo => silo.AddGossip())).Get<GossipNode>().Messages;
        using var handler = messages.Handle<Memo>(static (_, _, _) => throw new InvalidOperationException("No handler runs."));
        using var root = new Activity("test").Start();
        List<string?> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Gossip",
            Sample = (ref options) => options.TraceId == root.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = span => spans.AddRange(span.OperationName == "gossip.send" && span.TraceId == root.TraceId ? [span.StatusDescription] : []),
        };
        ActivitySource.AddActivityListener(listener);

        var result = await messages.SendAsync(Target.Silos(), messages.NumberOf<Memo>(), AsGift(messages.Payload<Memo>(new Gist())), cancellationToken: Token);

        var error = Assert.Throws<GossipSendException>(result.EnsureHandled).Message;
        await Awaiting.UntilAsync(() => _cluster.Warnings.Lines.Any(static line => line.Contains(Expected, StringComparison.Ordinal)));
        Assert.All([error, Assert.Single(spans)], static text => Assert.Contains(Expected, text, StringComparison.Ordinal));
        Assert.All(_cluster.Warnings.Lines.Append(error), static text => Assert.DoesNotMatch("abstract|handler's exception|threw", text));
    }

    private static MessagePayload AsGift(MessagePayload gist)
    {
        var bundle = gist.Bundle!;
        var names = bundle.Names.ToArray();
        BitConverter.TryWriteBytes(names, TypeNames.NumberOf("gift"));
        return new MessagePayload(
            new PayloadBundle(new(bundle.Common.Kind, Rename(bundle.Common.Encoded)), default, names) { OwnName = Rename(bundle.OwnName) });

        static byte[] Rename(ReadOnlyMemory<byte> bytes) =>
            Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes.Span).Replace("gist", "gift", StringComparison.Ordinal));
    }
}

[GenerateSerializer, Alias("memo")]
public abstract record Memo;

[GenerateSerializer, Alias("gist")]
public sealed record Gist : Memo;
