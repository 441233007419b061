using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Operations;

/// <summary>Asks members why they are not Healthy, and answers their requests.</summary>
/// <param name="node">The node.</param>
/// <param name="messages">The node's messaging.</param>
/// <param name="describe">Gets this node's problems, or an empty text.</param>
internal sealed class HealthReports(NodeContext node, MessagingService messages, Func<CancellationToken, Task<string>> describe)
{
    /// <summary>The reserved message type number. The request is empty, and the reply is a <see cref="MemberHealth"/>.</summary>
    private const int MessageType = 44;

    /// <summary>A health check may look the seeds up, and a DNS server that does not answer costs it 5 s.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    public void Serve() => messages.Handlers.Add(MessageType, MessageVerb.Request, (_, token) => AnswerAsync(token));

    public async Task<string?> GetHealthProblemsAsync(NodeId id, CancellationToken cancellationToken)
    {
        if (node.GetRunningRuntime(nameof(GetHealthProblemsAsync)).Identity.Instance.Id == id)
        {
            return await describe(cancellationToken).ConfigureAwait(false);
        }

        var (_, answer) = await messages.SendLibraryRequestAsync(id, MessageType, MessagePayload.Empty, Timeout, cancellationToken).ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled && MemberHealth.TryRead(answer.Reply.Encoded.Span, out var health)
            ? UntrustedText.Clean(health.Problems, MemberHealth.MaxBytes)
            : null;
    }

    private async ValueTask<MessagePayload> AnswerAsync(CancellationToken cancellationToken)
    {
        var problems = await describe(cancellationToken).ConfigureAwait(false);
        var health = new MemberHealth(UntrustedText.Clean(problems, MemberHealth.MaxLength));
        return MessagePayload.FromBytes(WireEncoding.Encode(health, MemberHealth.Write));
    }
}

/// <summary>What the library's health checks say on a member.</summary>
/// <param name="Problems">The descriptions of the checks that are not Healthy.</param>
[WireMessage]
internal sealed partial record MemberHealth([Field(1, MaxBytes = MemberHealth.MaxBytes)] string Problems = "")
{
    public const int MaxBytes = 16 * 1024;

    /// <summary>The number of characters that fit in any script.</summary>
    public const int MaxLength = MaxBytes / 4;
}
