using System.Text;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>Content on its way through the tool's input and output.</summary>
[Real]
public sealed class DataTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private const string Order = "{ \"item\": \"thé <3\",\r\n  \"price\": 1.50 }\r\n";

    private static readonly byte[] AllBytes = [.. Enumerable.Range(0, 256).Select(static number => (byte)number)];

    private static readonly Dictionary<string, (byte[] Bytes, PayloadKind Kind)> Files = new()
    {
        ["lines"] = ("server:\r\n  port: 80\n\tname: \e[1mshöp\n\n"u8.ToArray(), PayloadKind.Text),
        ["one line"] = ("tea\n"u8.ToArray(), PayloadKind.Text),
        ["no line end"] = ("tea"u8.ToArray(), PayloadKind.Text),
        ["empty"] = ([], PayloadKind.Text),
        ["text with a mark"] = ([0xEF, 0xBB, 0xBF, .. "[section]"u8], PayloadKind.Text),
        ["JSON"] = (Encoding.UTF8.GetBytes(Order), PayloadKind.Json),
        ["JSON in Latin-1"] = (Encoding.Latin1.GetBytes(Order), PayloadKind.Bytes),
        ["JSON with half a character"] = ("""["\ud800"]"""u8.ToArray(), PayloadKind.Json),
        ["text in UTF-16"] = ([0xFF, 0xFE, .. Encoding.Unicode.GetBytes("tea\r\n")], PayloadKind.Bytes),
        ["bytes"] = (AllBytes, PayloadKind.Bytes),
    };

    public static TheoryData<string> FileNames => [.. Files.Keys];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(FileNames))]
    public async Task File_comes_out_of_the_store_unchanged(string name)
    {
        var (bytes, kind) = Files[name];
        await PipeAsync(bytes, "store", "set", name, "-", "--allow-empty");
        var stored = (await cluster.First.Store.GetAsync(name, Token))!.Value;

        Assert.Equal(kind, stored.Kind);
        Assert.Equal(bytes, stored.Encoded.ToArray());
        Assert.Equal(bytes, await PipeAsync([], "store", "get", name));
        Assert.Equal(name, (await cluster.ReadAsync("store", "get", name)).GetProperty("key").GetString());
    }

    [Theory]
    [InlineData("CONTENT is missing or empty", "store", "set", "unset")]
    [InlineData("CONTENT is missing or empty", "store", "set", "unset", "")]
    [InlineData("Standard input is empty", "store", "set", "unset", "-")]
    [InlineData("KEY is empty", "store", "set", "", "value")]
    [InlineData("--prefix is empty", "store", "import", "-", "--overwrite", "--prefix", "")]
    [InlineData("--prefix is empty", "store", "delete", "--prefix", "")]
    [InlineData("NODE is empty", "leave", "")]
    [InlineData("NODE is empty", "forget", "")]
    [InlineData("VOTER is empty", "table", "remove", "")]
    [InlineData("--node is empty", "tags", "add", "canary", "--node", "")]
    [InlineData("--tag is empty", "send", "300", "text", "--tag", "")]
    [InlineData("NAME is missing", "lock", "--", "echo", "true")]
    [InlineData("NAME is missing", "leader", "--", "echo", "true")]
    public async Task Word_that_an_unset_variable_leaves_changes_nothing(string expected, params string[] arguments)
    {
        await cluster.First.Store.SetAsync("unset", "kept", Token);

        var result = await cluster.Start(new Pipe(), arguments).EndAsync();

        Assert.Equal(ExitCode.Usage, result.ExitCode);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.Equal("kept", (await cluster.First.Store.GetAsync("unset", Token))!.ReadText());
    }

    [Fact]
    public async Task Bytes_pass_the_pipes_of_the_process_unchanged()
    {
        using var echo = cluster.First.Messages.HandleRequest(300, static (context, _) => ValueTask.FromResult(context.Payload));
        byte[] bytes = [.. Enumerable.Repeat(AllBytes, 1000).SelectMany(static part => part)]; // more than a pipe holds
        using var tool = cluster.StartProcess("request", "300", "-", "--node", cluster.Seed, "--timeout", "1m");
        await tool.Input.WriteAsync(bytes, Token).AsTask().InTime();
        tool.Input.Close();
        using var copy = new MemoryStream();
        await tool.Output.BaseStream.CopyToAsync(copy, Token).InTime();

        Assert.Equal(ExitCode.Success, await tool.EndAsync());
        Assert.Equal(bytes, copy.ToArray());
    }

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-8", false)]
    public void JSON_in_another_encoding_is_JSON(string name, bool hasMark)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] file = [.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes(Order)];

        Assert.All([MessageContent.Encode(file), MessageContent.Encode(file, "json")], static payload =>
            Assert.Equal((PayloadKind.Json, Order), (payload.Kind, Encoding.UTF8.GetString(payload.Encoded.Span))));
        Assert.Equal(file, MessageContent.Encode(file, "bytes").ReadBytes().ToArray());
    }

    [Theory]
    [InlineData("text")]
    [InlineData("json")]
    [InlineData("base64")]
    public async Task Content_that_does_not_fit_its_format_is_refused(string format) =>
        Assert.Equal(
            ExitCode.Usage,
            (await cluster.Start(new Pipe(Encoding.Latin1.GetBytes(Order)), "store", "set", "unfit", "-", "--format", format).EndAsync()).ExitCode);

    [Fact]
    public async Task Terminal_gets_cleaned_text_and_a_pipe_gets_objects_as_JSON()
    {
        await cluster.First.Store.CommitAsync(
            static changes =>
                changes.Set("escape", "a\e[2J\nb").Set("binary", new byte[] { 27, 255 }).Set("object", new Dictionary<string, int> { ["count"] = 2 }),
            Token);

        Assert.Equal("a?[2J b" + Environment.NewLine, (await cluster.RunAsync("store", "get", "escape")).Output);
        Assert.Equal("G/8=" + Environment.NewLine, (await cluster.RunAsync("store", "get", "binary")).Output);
        Assert.Equal("""{"count":2}"""u8.ToArray(), await PipeAsync([], "store", "get", "object"));
    }

    [Fact]
    public async Task Payloads_arrive_unchanged_unless_they_have_a_label()
    {
        var (handled, raw, labelled) = (new Pipe(), new Pipe(), new Pipe());
        ToolRun[] runs =
        [
            cluster.Start(handled, "handle", "301", "--tag", "bytes", "--count", "1"),
            cluster.Start(raw, "subscribe", "bytes", "--count", "2", "--raw", "--timeout", "1m"),
            cluster.Start(labelled, "subscribe", "bytes", "--count", "2", "--timeout", "1m"),
        ];
        await Task.WhenAll(runs.Select(static run => run.HintsAsync("Ctrl+C ends it")));
        await cluster.First.WaitForViewAsync(static view => view.WithTag("bytes").Any(), Token).InTime();

        await PipeAsync(AllBytes, "send", "301", "-", "--tag", "bytes", "--timeout", "1m");
        await PipeAsync(AllBytes, "publish", "bytes", "-", "--timeout", "1m");
        await cluster.First.Topics.PublishAsync("bytes", 128, MessagePayload.FromText("a\e[2J\nb"), cancellationToken: Token);

        Assert.All(await Task.WhenAll(runs.Select(static run => run.EndAsync())), static result => Assert.Equal(ExitCode.Success, result.ExitCode));
        Assert.Equal(AllBytes, handled.Written);
        Assert.Equal([.. AllBytes, .. "a\e[2J\nb"u8], raw.Written);
        Assert.EndsWith(
            $"{cluster.First.View.Local.Name}  bytes  a?[2J b{Environment.NewLine}", Encoding.UTF8.GetString(labelled.Written), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_of_an_agent_gets_and_returns_the_same_bytes()
    {
        SystemShell.SkipOnWindows();
        var agent = cluster.Start("agent", "--tag", "cat", "--on-request", "302=cat");
        var id = (await cluster.First.WaitForViewAsync(static view => view.WithTag("cat").Any(), Token).InTime()).WithTag("cat").Single().Id;
        await agent.ShowsAsync("Ctrl+C stops it");

        foreach (var bytes in Files.Values.Select(static file => file.Bytes).Append(new byte[200_000]))
        {
            var reply = await cluster.First.Messages.RequestAsync(id, 302, MessagePayload.FromBytes(bytes), new() { Timeout = TimeSpan.FromMinutes(1) }, Token);
            Assert.Equal(bytes, reply.Encoded.ToArray());
        }

        Assert.Equal(ExitCode.Success, (await agent.InterruptAsync()).ExitCode);
    }

    [Theory]
    [InlineData("--if-absnet", "store set key --if-absnet")]
    [InlineData("--tll=5m", "store set key --tll=5m")]
    [InlineData("-json", "store set key -json")]
    [InlineData("-verbos", "store set key -verbos")]
    [InlineData("--jsno", "store get --jsno")]
    [InlineData("--best-efort", "send 128 --all --best-efort")]
    [InlineData("-x", "publish news -x")]
    [InlineData("--once", "request 128 --all --once")]
    [InlineData("--wiat", "lock import --wiat 5s -- ./import.sh")]
    public async Task Misspelt_option_is_refused(string option, string line)
    {
        var result = await cluster.RunAsync(line.Split(' '));

        Assert.Equal(ExitCode.Usage, result.ExitCode);
        Assert.Contains($"'{option}' is not an option", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--", "--force")]
    [InlineData("-5")]
    [InlineData("- tea")]
    [InlineData("-----BEGIN CERTIFICATE-----")]
    public async Task Content_may_begin_with_a_dash(params string[] words)
    {
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync(["store", "set", "dash", .. words])).ExitCode);
        Assert.Equal(words[^1], (await cluster.First.Store.GetAsync("dash", Token))!.ReadText());
    }

    [Fact]
    public async Task Subscriber_with_a_count_leaves_the_other_jobs_to_its_queue_group()
    {
        var tool = cluster.Start("subscribe", "counted", "--queue-group", "workers", "--count", "2", "--raw", "--timeout", "1m");
        await tool.HintsAsync("Subscribed");
        var options = new SendOptions { Timeout = TimeSpan.FromMinutes(1) };

        var results = await Task.WhenAll(Enumerable.Range(0, 20).Select(job =>
            cluster.First.Topics.PublishAsync("counted", 128, MessagePayload.FromText($"{job}"), options, Token).AsTask()));
        var printed = (await tool.EndAsync()).Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal(2, printed.Length);
        Assert.Equal(
            printed.Order(),
            Enumerable.Range(0, 20).Where(job => results[job] is { IsEmpty: false, Succeeded: true }).Select(static job => $"{job}").Order());

        // After these outcomes, a publisher would not try another subscriber.
        Assert.DoesNotContain(
            results.SelectMany(static result => result.Targets), static target => target.Outcome is SendOutcome.Failed or SendOutcome.TimedOut);
    }

    [Theory]
    [InlineData(true, ExitCode.Success)]
    [InlineData(false, ExitCode.Failed)]
    public async Task Message_that_was_not_written_fails_and_ends_the_verb(bool isReaderGone, int exitCode)
    {
        var tool = cluster.Start(
            new Pipe { Failure = isReaderGone ? new ReaderGoneException() : new IOException("full") }, "subscribe", "lost", "--timeout", "1m");
        await tool.HintsAsync("Subscribed");

        var result = await cluster.First.Topics.PublishAsync("lost", 128, MessagePayload.FromText("job"), cancellationToken: Token);

        Assert.False(result.Succeeded);
        Assert.Equal(exitCode, (await tool.EndAsync()).ExitCode);
    }

    [Fact]
    public async Task Subscriber_ends_with_its_reader_before_it_takes_another_job()
    {
        using var tool = cluster.StartProcess("subscribe", "jobs", "--queue-group", "workers", "--timeout", "1m");
        Assert.StartsWith("Subscribed", await tool.Error.ReadLineAsync(Token).AsTask().InTime(), StringComparison.Ordinal);
        await cluster.First.Topics.PublishAsync("jobs", 128, MessagePayload.FromText("thé"), new() { Timeout = TimeSpan.FromMinutes(1) }, Token);
        using var reader = new StreamReader(tool.Output.BaseStream, Encoding.UTF8);
        Assert.EndsWith("jobs  thé", await reader.ReadLineAsync(Token).AsTask().InTime(), StringComparison.Ordinal);

        reader.Close();

        Assert.Equal(ExitCode.Success, await tool.EndAsync());
    }

    private async Task<byte[]> PipeAsync(byte[] input, params string[] arguments)
    {
        var pipe = new Pipe(input);
        var result = await cluster.Start(pipe, arguments).EndAsync();
        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        return pipe.Written;
    }

    /// <summary>Standard input and output. Writes still work after disposal.</summary>
    private sealed class Pipe(params byte[] input) : MemoryStream(input)
    {
        public byte[] Written { get; private set; } = [];

        public IOException? Failure { get; init; }

        public override void Write(ReadOnlySpan<byte> buffer) => Written = Failure is null ? [.. Written, .. buffer] : throw Failure;
    }
}
