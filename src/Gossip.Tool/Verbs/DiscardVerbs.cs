using System.CommandLine;
using Gossip.Operations;

namespace Gossip.Tool;

/// <summary>The verbs that remove waiting events of Orleans streams. Without <c>--yes</c>, they only say what they would remove.</summary>
internal static class DiscardVerbs
{
    public static Command Skip() => Create(
        "skip", "Remove the first event that waits for a subscriber of a stream.", new StreamFilter(), SkipAsync, "gossip streams skip orders 4711 --yes");

    public static Command Discard() => Create(
        "discard",
        "Remove all events that wait for a subscriber, in a stream, or in a namespace.",
        new StreamFilter(needsStream: false),
        DiscardAsync,
        "gossip streams discard orders 4711",
        "gossip streams discard --subscriber invoice --yes");

    private static Verb Create(
        string name, string description, StreamFilter filter, Func<VerbContext, BacklogRequest, bool, Task<int>> run, params IReadOnlyList<string> examples)
    {
        var confirm = new Option<bool>("--yes") { Description = "Remove the events. Without this option, they are only listed" };
        return new Verb(name, description, call => run(call, filter.ReadStream(call, BacklogVerb.List), call.Get(confirm)), examples)
        {
            filter.Namespace,
            filter.Stream,
            filter.Provider,
            filter.Subscriber,
            confirm,
        };
    }

    private static async Task<int> SkipAsync(VerbContext call, BacklogRequest request, bool isConfirmed)
    {
        var found = await StreamsVerb.AskAsync(call, request);
        var rows = found.Streams.Where(static row => row.Subscriber is not null).DistinctBy(static row => (row.Provider, row.Subscriber)).ToList();
        if (rows is not [var row])
        {
            await StreamsVerb.ReportFailuresAsync(call, found);
            var names = string.Join(", ", rows.Select(static row => $"{row.Subscriber} of '{row.Provider}'"));
            throw rows.Count == 0
                ? new ToolException(ExitCode.Failed, "No event of this stream waits for such a subscriber. `gossip streams` lists what waits.")
                : new ToolException(ExitCode.Usage, $"Events wait for several subscribers: {names}. Choose one with --subscriber or --provider.");
        }

        var chosen = request with { Provider = row.Provider, Subscriber = row.Subscriber, First = row.First, Limit = 1 };
        foreach (var first in (await StreamsVerb.AskAsync(call, chosen with { Verb = BacklogVerb.Show })).Events)
        {
            call.Output.Line(first, ToolJson.Write(first));
        }

        if (!isConfirmed)
        {
            throw new ToolException(ExitCode.Failed, $"Nothing was removed. Add --yes to remove this event for {row.Subscriber}. That cannot be undone.");
        }

        var removed = await StreamsVerb.AskAsync(call, chosen with { Verb = BacklogVerb.Skip });
        if (removed.Streams.Length == 0)
        {
            await StreamsVerb.ReportFailuresAsync(call, removed);
            throw new ToolException(ExitCode.Failed, "No silo has confirmed the skip. The event may have been delivered meanwhile. Run `gossip streams`.");
        }

        call.Output.Hint($"This event was removed for {row.Subscriber}.");
        return await StreamsVerb.ReportFailuresAsync(call, removed);
    }

    private static async Task<int> DiscardAsync(VerbContext call, BacklogRequest request, bool isConfirmed)
    {
        if (request is { Namespace: null, Subscriber: null })
        {
            throw new ToolException(ExitCode.Usage, "Name a namespace, a stream, or a --subscriber whose events to discard. `gossip streams` lists them.");
        }

        var verb = isConfirmed ? BacklogVerb.Discard : BacklogVerb.List;
        var reply = await StreamsVerb.AskAsync(call, StreamsVerb.ForListing(call, request) with { Verb = verb });
        var events = reply.Namespaces.Sum(static sum => sum.Events);
        if (events > 0 || call.Output.IsJson)
        {
            StreamsVerb.Print(call, reply);
        }

        var exitCode = await StreamsVerb.ReportFailuresAsync(call, reply);
        if (!isConfirmed && events > 0)
        {
            throw new ToolException(ExitCode.Failed, $"Nothing was removed. Add --yes to remove these events ({events}). That cannot be undone.");
        }

        call.Output.Hint(events == 0 ? "No such event waits." : $"These events ({events}) were removed.");
        return exitCode;
    }
}
