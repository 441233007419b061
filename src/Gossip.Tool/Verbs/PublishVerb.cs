using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Publishes to a topic.</summary>
internal static class PublishVerb
{
    public static Command Create()
    {
        var topic = new Argument<string>("TOPIC") { Description = "The topic, such as orders.eu.created" };
        var type = new Option<int>("--type")
        {
            Description = "The number of the message type, for subscribers that expect a .NET type",
            DefaultValueFactory = static _ => MessageTypeNumber.FirstUser,
        };
        var content = new MessageContent();
        var options = new MessageOptions(allowBestEffort: true);
        var verb = new Verb(
            "publish",
            "Publish to a topic, and show the outcome at each subscriber.",
            RunAsync,
            "gossip publish orders.eu.created tea",
            "gossip publish orders.eu.created '{\"item\": \"tea\"}' --type 130")
        {
            topic, type,
        };
        content.AddTo(verb);
        options.AddTo(verb);
        return verb;

        async Task<int> RunAsync(VerbContext call)
        {
            var payload = await content.ReadAsync(call);
            var node = await call.JoinAsync();
            var result = await node.Topics.PublishAsync(call.Get(topic), call.Get(type), payload, options.ForSend(call), call.Token);
            call.Output.Table(
                result.Targets,
                new("NODE", static target => target.Target.Id.DisplayName),
                new("QUEUE GROUP", static target => target.QueueGroup),
                new("OUTCOME", static target => target.Outcome.ToString()),
                new("REASON", static target => target.Error));
            if (result.IsEmpty)
            {
                call.Output.Hint("Nothing subscribes to this topic.");
            }

            return result.Succeeded ? ExitCode.Success : ExitCode.Failed;
        }
    }
}
