using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

[Real]
public sealed class MessageTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static int _type = MessageTypeNumber.FirstUser;

    private readonly int _number = Interlocked.Increment(ref _type);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Type => $"{_number}";

    [Fact]
    public async Task Object_reaches_a_handler_as_JSON_and_text_as_text()
    {
        var arrived = new ConcurrentQueue<string>();
        using var handler = cluster.Second.Messages.Handle(_number, (context, _) =>
        {
            arrived.Enqueue(
                $"{context.Payload.Kind}: "
                + $"{(context.Payload.Kind == PayloadKind.Json ? context.ReadJson().GetProperty("count").GetRawText() : context.ReadText())} "
                + $"{context.Headers["a"]}");
            return default;
        });
        var sent = await cluster.RunAsync("send", Type, """{"count":2}""", "--tag", "worker", "--header", "a=b");
        await cluster.RunAsync("send", Type, "{two}", "--node", cluster.Second.Id.ToString()[..12], "--header", "a=b");

        Assert.Equal(ExitCode.Success, sent.ExitCode);
        Assert.Contains("Handled", sent.Output, StringComparison.Ordinal);
        Assert.Equal(["Json: 2 b", "Text: {two} b"], arrived);
    }

    [Fact]
    public async Task Message_without_handler_fails()
    {
        var result = await cluster.RunAsync("send", Type, "x", "--all", "--json");

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.All(JsonElement.Parse(result.Output).EnumerateArray(), static target => Assert.Equal("NoHandler", target.GetProperty("outcome").GetString()));
        Assert.Equal(ExitCode.Usage, (await cluster.RunAsync("send", Type, "x")).ExitCode); // to which node?
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("send", Type, "x", "--tag", "absent")).ExitCode);
    }

    [Fact]
    public async Task Type_is_given_by_its_name()
    {
        using var handler = cluster.First.Messages.HandleRequest<int[], string>(static (numbers, _, _) => new($"sum {numbers.Sum()}"));

        Assert.Contains("sum 3", (await cluster.RunAsync("request", "System.Int32[]", "[1, 2]", "--tag", "web")).Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, (await cluster.RunAsync("request", "12x", "[1, 2]", "--tag", "web")).ExitCode);
    }

    [Fact]
    public async Task Request_prints_each_reply()
    {
        using var one = cluster.First.Messages.HandleRequest(
            _number, static (context, _) => ValueTask.FromResult(MessagePayload.FromText(context.ReadText() + "!")));
        using var other = cluster.Second.Messages.HandleRequest(_number, static (_, _) => throw new InvalidOperationException("no tea"));

        Assert.Equal($"{cluster.First.View.Local.Name}  tea!{Environment.NewLine}", (await cluster.RunAsync("request", Type, "tea", "--tag", "web")).Output);
        var all = await cluster.RunAsync("request", Type, "tea", "--all");
        Assert.Equal(ExitCode.Failed, all.ExitCode);
        Assert.Contains("no tea", all.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Subscriber_gets_what_is_published()
    {
        var subscriber = cluster.Start("subscribe", "orders.*", "--json", "--verbose", "--timeout", "1m");
        PublishResult? first = null;
        try
        {
            await Awaiting.UntilAsync(async () =>
            {
                first = await cluster.First.Topics.PublishAsync("orders.eu", 200, MessagePayload.FromText("first"), cancellationToken: Token);
                return subscriber.Output.Contains("first", StringComparison.Ordinal);
            });
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"The last publication had {string.Join(' ', first!.Targets)}. {await subscriber.InterruptAsync()}");
        }

        var published = await cluster.RunAsync("publish", "orders.eu", """["tea"]""");
        await subscriber.ShowsAsync("tea");
        var result = await subscriber.InterruptAsync();

        Assert.Equal((ExitCode.Success, ExitCode.Success), (published.ExitCode, result.ExitCode));
        var last = JsonElement.Parse(result.Output.Trim().Split('\n')[^1]);
        Assert.Equal(("orders.eu", "tea"), (last.GetProperty("topic").GetString(), last.GetProperty("content")[0].GetString()));
    }

    [Fact]
    public async Task Handle_prints_objects_of_NET_types()
    {
        var run = cluster.Start("handle", Type, "--tag", Type);
        await cluster.First.WaitForViewAsync(view => view.WithTag(Type).Any(), Token).InTime();
        var sent = await cluster.First.Messages.SendAsync(
            Target.Tag(Type),
            _number,
            MessagePayload.From(
                new Dictionary<string, int> { ["count"] = 2 },
                MessagePackCodec.Default,
                JsonSerializerOptions.Web.GetTypeInfo<Dictionary<string, int>>()),
            cancellationToken: Token);

        Assert.True(sent.Succeeded, sent.ToString());
        await run.ShowsAsync("""{"count":2}""");
        await run.HintsAsync("Ctrl+C ends it"); // a message can arrive while the node still starts, and Ctrl+C then gives 130
        Assert.Equal(ExitCode.Success, (await run.InterruptAsync()).ExitCode);
    }

    [Fact]
    public async Task Watch_prints_changes_of_metadata()
    {
        var run = cluster.Start("watch", "--key", "load");
        await Awaiting.UntilAsync(async () =>
        {
            await cluster.First.SetMetadataAsync("load", Random.Shared.NextDouble(), Token);
            return run.Output.Contains("Updated", StringComparison.Ordinal);
        });

        Assert.Contains("load=0.", (await run.InterruptAsync()).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_finds_a_member_by_its_address()
    {
        var result = await cluster.RunAsync("explain", cluster.Seed);

        Assert.Contains($"{cluster.First.Instance} {cluster.Seed} Alive since ", result.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, (await cluster.RunAsync("explain", "nobody")).ExitCode);
    }
}
