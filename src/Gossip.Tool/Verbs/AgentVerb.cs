using System.CommandLine;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>Runs a member whose handlers are shell commands.</summary>
internal sealed class AgentVerb
{
    /// <summary>The maximum number of commands that one handler runs at the same time.</summary>
    private const int Concurrency = 4;

    private readonly Option<string[]> _onMessage = HandlerOption(
        "--on", "Run a command for each message of a type. The content is passed on standard input", "TYPE=COMMAND");
    private readonly Option<string[]> _onRequest = HandlerOption(
        "--on-request", "Run a command for each request of a type. Its standard output is the reply", "TYPE=COMMAND");
    private readonly Option<string[]> _onTopic = HandlerOption("--on-topic", "Run a command for each publication to a matching topic", "PATTERN=COMMAND");
    private readonly Option<string> _onChange = new("--on-change") { Description = "Run a command on each change of a member", HelpName = "COMMAND" };
    private readonly Option<string[]> _tags = new("--tag") { Description = "A tag of the agent", HelpName = "TAG" };
    private readonly Option<string[]> _meta = new("--meta") { Description = "Metadata of the agent", HelpName = "KEY=VALUE" };
    private readonly Option<bool> _allowChanges =
        new("--allow-changes") { Description = "Let other nodes change the agent's tags and metadata, and remove dead members with `gossip forget`" };
    private readonly Option<bool> _allowLeave = new("--allow-leave") { Description = "Let other nodes stop the agent with `gossip leave`" };
    private readonly Option<bool> _raw = new("--raw") { Description = "Keep the line end of a reply that is a single line of text" };
    private readonly Option<TimeSpan?> _grace = JobRunner.GraceOption();

    private AgentVerb()
    {
    }

    public static Command Create()
    {
        var agent = new AgentVerb();
        return new Verb(
            "agent",
            "Run a member whose handlers are shell commands, until Ctrl+C.",
            agent.RunAsync,
            "gossip agent --tag backup --on '128=./backup.sh'",
            "gossip agent --on-request '129=uptime' --allow-changes",
            "gossip agent --on-topic 'deploy.*=./deploy.sh' --on-change 'logger -t cluster'")
        {
            agent._onMessage, agent._onRequest, agent._onTopic, agent._onChange, agent._tags, agent._meta,
            agent._allowChanges, agent._allowLeave, agent._raw, agent._grace,
        };
    }

    private async Task<int> RunAsync(VerbContext call)
    {
        var subscriptions = (call.Get(_onTopic) ?? []).Select(KeyValueArguments.Split).ToList();
        var runner = call.CreateRunner(_grace);
        using var leaving = call.OwnNodes.LeaveRequested.Register(() => call.Invocation.Interrupts.Receive(PosixSignal.SIGINT));
        var node = await call.OwnNodes.StartMemberAsync(options => Configure(call, options), created => AddHandlers(call, runner, created), call.Token);
        try
        {
            await ServeAsync(call, runner, node, subscriptions);
            return ExitCode.Success;
        }
        finally
        {
            await node.StopAsync(CancellationToken.None); // first, so that senders choose another member while the commands clean up
            await runner.WaitUntilIdleAsync();
        }
    }

    private async Task ServeAsync(VerbContext call, JobRunner runner, GossipNode node, List<KeyValuePair<string, string>> subscriptions)
    {
        foreach (var (pattern, command) in subscriptions)
        {
            var semaphore = new SemaphoreSlim(Concurrency); // subscriptions have no concurrency limit of their own
            await node.Topics.SubscribeAsync(
                pattern, (context, token) => HandleThrottledAsync(call, runner, command, semaphore, context, token), cancellationToken: call.Token);
        }

        call.Output.Line(new AgentStarted(node.Id, node.View.Local.Address), $"Node {node.Id.DisplayName} runs at {node.View.Local.Address}. Ctrl+C stops it.");
        if (call.Get(_onChange) is { } changeCommand)
        {
            await foreach (var change in node.WatchAsync(call.RunUntilCancelled()))
            {
                var variables = Variables(change.Member.Id, ("GOSSIP_CHANGE", change.Kind.ToString()), ("GOSSIP_STATE", change.Member.State.ToString()));

                // A script splits this line at spaces, so it has the id in place of the name, which the member chooses.
                var member = change.Member.ToString();
                var afterName = member[member.LastIndexOf($"@{change.Member.Instance.Generation:x} ", StringComparison.Ordinal)..];
                var line = $"{change.Kind} {change.Member.Id.Prefix}{afterName}\n";
                try
                {
                    await runner.RunShellAsync(changeCommand, Encoding.UTF8.GetBytes(line), variables, call.Token);
                }
                catch (ToolException e)
                {
                    await call.Terminal.Error.WriteLineAsync(e.Message); // one command must not end the agent
                }
            }
        }

        await call.WaitForCancellationAsync();
    }

    private void Configure(VerbContext call, GossipOptions options)
    {
        options.AllowUpdates |= call.Get(_allowChanges);
        options.AllowLeaveRequests = call.Get(_allowLeave);
        foreach (var tag in call.Get(_tags) ?? [])
        {
            options.Tags.Add(tag);
        }

        foreach (var (key, value) in (call.Get(_meta) ?? []).Select(KeyValueArguments.Split))
        {
            options.Metadata[key] = value;
        }
    }

    private void AddHandlers(VerbContext call, JobRunner runner, GossipNode node)
    {
        var handlerOptions = new HandlerOptions { MaxConcurrency = Concurrency };
        foreach (var (type, command) in (call.Get(_onMessage) ?? []).Select(ParseTypeAndCommand))
        {
            node.Messages.Handle(type, (context, token) => HandleAsync(call, runner, command, context, token), handlerOptions);
        }

        foreach (var (type, command) in (call.Get(_onRequest) ?? []).Select(ParseTypeAndCommand))
        {
            node.Messages.HandleRequest(
                type,
                async (context, token) => ToReply(await ExecuteAsync(call, runner, command, context, token), context.Payload, call.Get(_raw)),
                handlerOptions);
        }
    }

    /// <summary>
    /// Makes a reply of a command's output. A single line of text loses its line end, so that <c>echo ok</c> answers "ok". It keeps the line end if the
    /// request had one, so that a filter such as <c>cat</c> changes nothing.
    /// </summary>
    private static MessagePayload ToReply(byte[] output, MessagePayload request, bool isRaw)
    {
        var reply = MessageContent.Encode(output);
        var isOneLine = reply.Kind == PayloadKind.Text && output.Length > 0 && Array.IndexOf(output, (byte)'\n') == output.Length - 1;
        return isOneLine && !isRaw && request.Encoded.Span is not [.., (byte)'\n'] ? MessagePayload.FromText(reply.ReadText().TrimEnd('\r', '\n')) : reply;
    }

    private static async ValueTask HandleAsync(
        VerbContext call, JobRunner runner, string command, MessageContext context, CancellationToken cancellationToken) =>
        await ExecuteAsync(call, runner, command, context, cancellationToken);

    private static async ValueTask HandleThrottledAsync(
        VerbContext call, JobRunner runner, string command, SemaphoreSlim semaphore, MessageContext context, CancellationToken cancellationToken)
    {
        await semaphore.WaitAsync(cancellationToken);
        try
        {
            await ExecuteAsync(call, runner, command, context, cancellationToken);
        }
        finally
        {
            semaphore.Release();
        }
    }

    /// <summary>Runs the command of a handler. If the command fails, the handler throws, so the sender learns of the failure.</summary>
    private static async Task<byte[]> ExecuteAsync(
        VerbContext call, JobRunner runner, string command, MessageContext context, CancellationToken cancellationToken)
    {
        var variables = Variables(
            context.Sender.Id,
            ("GOSSIP_TYPE", context.Type.ToString(CultureInfo.InvariantCulture)),
            ("GOSSIP_TOPIC", SanitizeForShell(UntrustedText.Clean(context.Topic))));
        var (exitCode, bytes) = await runner.RunShellAsync(command, MessageContent.ToBytes(context.Payload), variables, cancellationToken);
        var output = Encoding.UTF8.GetString(bytes);
        call.Output.Line(
            new AgentCommandEnded(context.Created, context.Sender.Id, context.Type, context.Topic, command, exitCode, output),
            string.Create(
                CultureInfo.InvariantCulture,
                $"{context.Sender.Id.DisplayName}  {context.Topic ?? $"{context.Type}"}  exit code {exitCode}  {output.TrimEnd()}"));
        return exitCode == 0
            ? bytes
            : throw new InvalidOperationException(string.Create(CultureInfo.InvariantCulture, $"the command failed with exit code {exitCode}"));
    }

    /// <summary>Replaces characters that could inject a command on Windows, where the shell expands variables before it parses a line.</summary>
    private static string SanitizeForShell(string text)
    {
        if (!OperatingSystem.IsWindows())
        {
            return text;
        }

        return string.Concat(text.Select(static c => "&|<>^\"%()!".Contains(c, StringComparison.Ordinal) ? '_' : c));
    }

    private static Dictionary<string, string> Variables(NodeId node, params (string Name, string Value)[] more)
    {
        var variables = more.ToDictionary(static pair => pair.Name, static pair => pair.Value, StringComparer.Ordinal);
        variables.Add("GOSSIP_NODE", $"{node}");
        return variables;
    }

    private static Option<string[]> HandlerOption(string name, string description, string helpName) =>
        new(name) { Description = description, HelpName = helpName };

    private static (int Type, string Command) ParseTypeAndCommand(string text)
    {
        var (type, command) = KeyValueArguments.Split(text);
        return (MessageType.Find(type) ?? throw new ToolException(ExitCode.Usage, MessageType.Refusal(type)), command);
    }
}
