using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Prints incoming messages of the given types.</summary>
internal static class HandleVerb
{
    public static Command Create()
    {
        var types = MessageType.Arguments();
        var tags = new Option<string[]>("--tag") { Description = "A tag for this member, so that it receives messages sent to that tag", HelpName = "TAG" };
        var printing = new PrintOptions();
        return new Verb(
            "handle",
            "Join as a member, and print the messages that arrive, until Ctrl+C.",
            RunAsync,
            "gossip handle 128",
            "gossip handle 128 129 --tag shop --json")
        {
            types, tags, printing.Count, printing.Raw,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            List<IDisposable> handlers = [];
            List<string> addedTags = [];
            var printer = new MessagePrinter(call, printing);
            var shellMember = call.Nodes.Member;
            var node = shellMember ?? await call.OwnNodes.StartMemberAsync(Configure, AddHandlers, call.Token);
            try
            {
                if (shellMember is not null)
                {
                    // In `gossip shell --member`, add the handlers and tags to the shell's member. They are removed when this command ends.
                    AddHandlers(shellMember);
                    addedTags.AddRange((call.Get(tags) ?? []).Except(shellMember.View.Local.Tags, StringComparer.Ordinal));
                    await shellMember.UpdateAsync(update => addedTags.ForEach(tag => update.AddTag(tag)), call.Token);
                }

                call.Output.Hint($"Node {node.Id.DisplayName} at {node.View.Local.Address} handles type {string.Join(", ", call.Get(types))}. Ctrl+C ends it.");
                return await printer.WaitAsync();
            }
            finally
            {
                handlers.ForEach(static handler => handler.Dispose());
                if (addedTags.Count > 0)
                {
                    await node.UpdateAsync(update => addedTags.ForEach(tag => update.RemoveTag(tag)), CancellationToken.None);
                }
            }

            void Configure(GossipOptions options)
            {
                foreach (var tag in call.Get(tags) ?? [])
                {
                    options.Tags.Add(tag);
                }
            }

            void AddHandlers(GossipNode created) => handlers.AddRange(call.Get(types).Distinct().Select(type => created.Messages.Handle(type, (context, _) =>
            {
                printer.Print(context);
                return ValueTask.CompletedTask;
            })));
        }
    }
}
