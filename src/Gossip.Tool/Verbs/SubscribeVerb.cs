using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Subscribes to a topic, and prints each publication.</summary>
internal static class SubscribeVerb
{
    public static Command Create()
    {
        var pattern = new Argument<string>("PATTERN") { Description = "A topic or pattern. * matches one level, and a final > matches one or more levels" };
        var group = new Option<string>("--queue-group") { Description = "Join a queue group: only one subscriber gets each publication", HelpName = "NAME" };
        return new Verb(
            "subscribe",
            "Print what is published to a topic, until Ctrl+C.",
            RunAsync,
            "gossip subscribe 'orders.*.created'",
            "gossip subscribe 'orders.>' --json")
        {
            pattern, group,
        };

        async Task<int> RunAsync(Call call)
        {
            var node = await call.JoinAsync();
            await using var inbox =
                await node.Topics.OpenInboxAsync(call.Get(pattern), new SubscribeOptions { QueueGroup = call.Get(group), Timeout = call.Timeout }, call.Token);
            call.Output.Hint($"Subscribed to {call.Get(pattern)}. Ctrl+C ends it.");
            await foreach (var publication in inbox.WithCancellation(call.RunUntilCancelled()))
            {
                Received.Print(call, publication);
            }

            return ExitCode.Success;
        }
    }
}
