using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Subscribes to a topic, and prints each publication.</summary>
internal static class SubscribeVerb
{
    public static Command Create()
    {
        var pattern = new Argument<string>("PATTERN") { Description = "A topic or pattern. * matches one level, and a final > matches one or more levels" };
        var group = new Option<string>("--queue-group") { Description = "Join a queue group: only one subscriber gets each publication", HelpName = "NAME" };
        var printing = new PrintOptions();
        return new Verb(
            "subscribe",
            "Print what is published to a topic, until Ctrl+C.",
            RunAsync,
            "gossip subscribe 'orders.*.created'",
            "gossip subscribe 'orders.>' --json",
            "gossip subscribe jobs --queue-group workers --count 1")
        {
            pattern, group, printing.Count, printing.Raw,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinAsync();
            var printer = new MessagePrinter(call, printing);
            var subscribing = new TaskCompletionSource<Lazy<Task>>(TaskCreationOptions.RunContinuationsAsynchronously);
            var options = new SubscribeOptions
            {
                QueueGroup = call.Get(group),
                Timeout = call.Timeout,
                Ordering = MessageOrdering.BySender,
                MaxConcurrency = 1,
            };
            var subscription = await node.Topics.SubscribeAsync(call.Get(pattern), HandleAsync, options, call.Token);

            // All callers share one disposal, because a second would return at once. The node must answer publications until the member confirms it.
            var withdrawal = new Lazy<Task>(() => subscription.DisposeAsync().AsTask());
            subscribing.SetResult(withdrawal);
            try
            {
                call.Output.Hint($"Subscribed to {call.Get(pattern)}. Ctrl+C ends it.");
                return await printer.WaitAsync();
            }
            finally
            {
                await withdrawal.Value;
            }

            async ValueTask HandleAsync(MessageContext context, CancellationToken cancellationToken)
            {
                var ownWithdrawal = await subscribing.Task.WaitAsync(cancellationToken);
                try
                {
                    printer.Print(context);
                }
                finally
                {
                    if (printer.IsDone)
                    {
                        // Before the next publication begins, so that its publisher passes it to another subscriber of the queue group.
                        _ = ownWithdrawal.Value;
                    }
                }
            }
        }
    }
}
