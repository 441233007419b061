using System.CommandLine;
using System.Globalization;
using Gossip.Operations;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>The verbs that list and show the waiting events of Orleans streams.</summary>
internal static class StreamsVerb
{
    /// <summary>With more rows than this, the sums come first.</summary>
    private const int ManyRows = 20;

    public static Command Create()
    {
        var filter = new StreamFilter();
        var space = new Option<string>("--namespace") { Description = "Only the streams of this namespace" };
        var limit = CreateLimit($"The most streams to list. Default: {ManyRows}, and {BacklogRequest.MaxLimit} with --json");
        return new Verb(
            "streams",
            "List the events of Orleans streams that wait for a subscriber, the oldest first. Show, skip or discard them.",
            call => ListAsync(call, filter.Read(call, BacklogVerb.List) with { Namespace = call.Get(space) }, call.Get(limit)),
            "gossip streams",
            "gossip streams --namespace orders --json")
        {
            space,
            filter.Provider,
            filter.Subscriber,
            limit,
            Show(),
            DiscardVerbs.Skip(),
            DiscardVerbs.Discard(),
        };
    }

    /// <summary>Asks all silos that deliver events. The caller reports the <see cref="BacklogReply.Failures"/>.</summary>
    public static async Task<BacklogReply> AskAsync(VerbContext call, BacklogRequest request)
    {
        var node = await call.JoinAsync();
        await SiloDiscoveryWaiter.UntilMembersAreKnownAsync(call, node);
        var reply = await node.AskStreamReadersAsync(request, call.Timeout, call.Token);
        if (StreamReaderMetadata.HasOldSilo(node.View))
        {
            reply.Failures = [.. reply.Failures, "Silos of version 0.14 cannot answer for their streams. Finish the rollout."];
        }
        else if (!StreamReaderMetadata.List(node.View).Any())
        {
            reply.Failures = ["No running silo has a stream provider. `gossip table status` shows whether the store has events."];
        }

        return reply;
    }

    /// <summary>Written directly, because --json suppresses hints.</summary>
    public static async Task<int> ReportFailuresAsync(VerbContext call, BacklogReply reply)
    {
        foreach (var failure in reply.Failures)
        {
            await call.Terminal.Error.WriteLineAsync(Primitives.UntrustedText.Clean(failure, int.MaxValue));
        }

        return reply.Failures.Length == 0 ? ExitCode.Success : ExitCode.Unavailable;
    }

    public static void Print(VerbContext call, BacklogReply reply)
    {
        if (call.Output.IsJson)
        {
            call.Output.Line(new WaitingStreams(reply.Streams, reply.Namespaces), "");
            return;
        }

        var total = reply.Namespaces.Sum(static sum => sum.Subscriptions);
        if (total > ManyRows || total > reply.Streams.Length)
        {
            call.Output.Table<BacklogSum>(
                reply.Namespaces,
                new("PROVIDER", static sum => sum.Provider),
                new("NAMESPACE", static sum => sum.Namespace),
                new("SUBSCRIPTIONS", static sum => Format(sum.Subscriptions)),
                new("EVENTS", static sum => Format(sum.Events)),
                new("BYTES", static sum => Format(sum.Bytes)),
                new("AGE", static sum => AgeOf(sum.Since)));
            call.Output.Line(reply.Streams, "");
            call.Output.Line(reply.Streams, $"The oldest {Format(reply.Streams.Length)} of {Format(total)}:");
        }

        call.Output.WholeTableIfText<BacklogRow>(
            reply.Streams,
            new("PROVIDER", static row => row.Provider),
            new("NAMESPACE", static row => row.Namespace),
            new("STREAM", static row => row.Stream),
            new("SUBSCRIBER", static row => row.Subscriber),
            new("EVENTS", static row => Format(row.Events)),
            new("BYTES", static row => Format(row.Bytes)),
            new("AGE", static row => AgeOf(row.Since)),
            new("LAST ERROR", static row => row.Error));
    }

    public static BacklogRequest ForListing(VerbContext call, BacklogRequest request, int? limit = null) =>
        request with { Limit = limit ?? (call.Output.IsJson ? BacklogRequest.MaxLimit : ManyRows) };

    private static Option<int?> CreateLimit(string description)
    {
        var limit = new Option<int?>("--limit") { Description = description };
        limit.Validators.Add(static result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, CultureInfo.InvariantCulture, out var value)
                && value is < 1 or > BacklogRequest.MaxLimit)
            {
                result.AddError($"--limit must be between 1 and {BacklogRequest.MaxLimit}.");
            }
        });
        return limit;
    }

    private static Verb Show()
    {
        var filter = new StreamFilter();
        var limit = CreateLimit($"The most events to print. Default: {ManyRows}");
        return new Verb(
            "show",
            "Print the waiting events of a stream as JSON, one a line.",
            call => ShowAsync(call, filter.ReadStream(call, BacklogVerb.Show) with { Limit = call.Get(limit) ?? ManyRows }),
            "gossip streams show orders 4711")
        {
            filter.Namespace,
            filter.Stream,
            filter.Provider,
            filter.Subscriber,
            limit,
        };
    }

    private static async Task<int> ListAsync(VerbContext call, BacklogRequest request, int? limit)
    {
        var reply = await AskAsync(call, ForListing(call, request, limit));
        if (reply.Streams.Length > 0 || call.Output.IsJson)
        {
            Print(call, reply);
        }
        else if (reply.Failures.Length == 0)
        {
            call.Output.Hint("No event waits for a subscriber.");
        }

        return await ReportFailuresAsync(call, reply);
    }

    private static async Task<int> ShowAsync(VerbContext call, BacklogRequest request)
    {
        var reply = await AskAsync(call, request);
        foreach (var each in reply.Events)
        {
            call.Output.Line(each, ToolJson.Write(each));
        }

        var waiting = reply.Streams.Select(static row => row.Events).DefaultIfEmpty().Max();
        if (waiting == 0 || waiting > reply.Events.Length)
        {
            call.Output.Hint(waiting == 0 ? "No event of this stream waits." : $"These are the first {reply.Events.Length} of {Format(waiting)} events.");
        }

        return await ReportFailuresAsync(call, reply);
    }

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string AgeOf(DateTimeOffset since) => (TimeProvider.System.GetUtcNow() - since) switch
    {
        { TotalHours: >= 2 } age => $"{Format((long)age.TotalHours)} h",
        { TotalMinutes: >= 2 } age => $"{Format((long)age.TotalMinutes)} min",
        var age => $"{Format(Math.Max(0, (long)age.TotalSeconds))} s",
    };
}

/// <summary>What <c>gossip streams</c> prints with <c>--json</c>.</summary>
internal sealed record WaitingStreams(BacklogRow[] Streams, BacklogSum[] Namespaces);

/// <summary>The arguments and options by which a verb chooses streams and subscribers.</summary>
internal sealed class StreamFilter(bool needsStream = true)
{
    public Argument<string?> Namespace { get; } = new("namespace")
    {
        Description = "The namespace of the stream",
        Arity = needsStream ? ArgumentArity.ExactlyOne : ArgumentArity.ZeroOrOne,
    };

    public Argument<string?> Stream { get; } = new("stream")
    {
        Description = "The key of the stream",
        Arity = needsStream ? ArgumentArity.ExactlyOne : ArgumentArity.ZeroOrOne,
    };

    public Option<string> Provider { get; } = new("--provider") { Description = "Only this stream provider" };

    public Option<string> Subscriber { get; } = new("--subscriber") { Description = "Only this subscriber, as `gossip streams` names it" };

    public BacklogRequest Read(VerbContext call, BacklogVerb verb) => new(verb, call.Get(Provider), Subscriber: call.Get(Subscriber));

    public BacklogRequest ReadStream(VerbContext call, BacklogVerb verb) =>
        Read(call, verb) with { Namespace = call.Get(Namespace), Stream = call.Get(Stream) };
}
