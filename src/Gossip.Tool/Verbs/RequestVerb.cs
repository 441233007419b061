using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Sends a request, and prints the replies.</summary>
internal static class RequestVerb
{
    public static Command Create()
    {
        var type = MessageType.Argument();
        var content = new MessageContent();
        var recipients = new RecipientOptions();
        var options = new MessageOptions(allowBestEffort: false);
        var raw = PrintOptions.RawOption();
        var verb = new Verb(
            "request",
            "Send a request to members, and print each reply.",
            RunAsync,
            "gossip request 129 tea --node 8b1c",
            "gossip request 129 tea --tag shop --one --timeout 30s",
            "gossip request 129 tea --all --json")
        {
            type, raw,
        };
        content.AddTo(verb);
        recipients.AddTo(verb);
        options.AddTo(verb);
        return verb;

        async Task<int> RunAsync(VerbContext call)
        {
            var payload = await content.ReadAsync(call);
            var node = await call.JoinAsync();
            var isRaw = call.Get(raw) || (recipients.IsSingle(call) && call.Output.IsBinary);
            var replies = 0;
            var failures = 0;
            await foreach (var result in node.Messages.RequestEachAsync(
                recipients.Read(call, node), call.Get(type), payload, options.ForRequest(call), call.Token))
            {
                if (result.Succeeded)
                {
                    replies++;
                    var prefix = isRaw ? null : $"{result.Target.Id.DisplayName}  ";
                    call.Output.Data(new NodeReply(result.Target.Id, MessageContent.ToJsonValue(result.Reply)), prefix, result.Reply);
                    continue;
                }

                failures++;
                var failure = $"{result.Target.Id.DisplayName}  failed: {result.Error!.Message}";
                if (isRaw && !call.Output.IsJson)
                {
                    call.Output.Hint(failure); // not on standard output, where a script would take it for a reply
                }
                else
                {
                    call.Output.Line(new NodeReply(result.Target.Id, Error: result.Error.Message), failure);
                }
            }

            if (replies + failures == 0)
            {
                call.Output.Hint("No member matches, so no request was sent.");
            }

            return replies > 0 && failures == 0 ? ExitCode.Success : ExitCode.Failed;
        }
    }
}
