using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Sends a message.</summary>
internal static class SendVerb
{
    public static Command Create()
    {
        var type = MessageType.Argument();
        var content = new MessageContent();
        var recipients = new RecipientOptions();
        var options = new MessageOptions(allowBestEffort: true);
        var verb = new Verb(
            "send",
            "Send a message to members, and show the outcome for each.",
            RunAsync,
            "gossip send 128 'hello' --all",
            "gossip send Shop.Order '{\"item\": \"tea\", \"count\": 2}' --tag shop",
            "gossip send 128 - --node 10.0.0.4:11511 --best-effort")
        {
            type,
        };
        content.AddTo(verb);
        recipients.AddTo(verb);
        options.AddTo(verb);
        return verb;

        async Task<int> RunAsync(VerbContext call)
        {
            var payload = await content.ReadAsync(call);
            var node = await call.JoinAsync();
            var result = await node.Messages.SendAsync(recipients.Read(call, node), call.Get(type), payload, options.ForSend(call), call.Token);
            call.Output.Table(
                result.Targets,
                new("NODE", static target => target.Target.Id.DisplayName),
                new("OUTCOME", static target => target.Outcome.ToString()),
                new("REASON", static target => target.Error));
            if (result.IsEmpty)
            {
                call.Output.Hint("No member matches, so no message was sent.");
            }

            return result.Succeeded ? ExitCode.Success : ExitCode.Failed;
        }
    }
}
