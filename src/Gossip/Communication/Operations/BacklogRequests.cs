using System.Text.Json;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Operations;

/// <summary>Asks silos about the events of streams that wait, and passes their requests to this node's stream providers. Thread-safe.</summary>
internal sealed class BacklogRequests(NodeContext node, MessagingService messages)
{
    /// <summary>The reserved message type number. The request and the reply are JSON.</summary>
    private const int MessageType = 47;

    private const int MaxRequestBytes = 256 * 1024;

    private volatile Func<BacklogRequest, string, CancellationToken, Task<BacklogReply>>? _answer;

    /// <param name="answer">Takes a request, and the name of the node that asks.</param>
    public void Serve(Func<BacklogRequest, string, CancellationToken, Task<BacklogReply>> answer)
    {
        _answer = answer;
        messages.Handlers.Add(MessageType, MessageVerb.Request, AnswerAsync);
    }

    /// <summary>Joins the answers of some silos. Each that gives none is among the <see cref="BacklogReply.Failures"/>.</summary>
    public async Task<BacklogReply> AskAsync(IEnumerable<ClusterMember> silos, BacklogRequest request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var replies = await Task.WhenAll(silos.Select(silo => AskAsync(silo, request, timeout, cancellationToken))).ConfigureAwait(false);
        return BacklogReply.Join(replies, request.Limit);
    }

    private async Task<BacklogReply> AskAsync(ClusterMember silo, BacklogRequest request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (silo.IsLocal && _answer is { } answerHere)
        {
            return await answerHere(request, node.View.Local.Name, cancellationToken).ConfigureAwait(false);
        }

        var payload = MessagePayload.FromBytes(JsonSerializer.SerializeToUtf8Bytes(request, BacklogJson.Default.BacklogRequest));
        var (_, answer) = await messages.SendLibraryRequestAsync(silo.Id, MessageType, payload, timeout, cancellationToken).ConfigureAwait(false);
        var reply = answer.Outcome == SendOutcome.Handled ? TryRead(answer.Reply, BacklogJson.Default.BacklogReply) : null;
        return reply ?? new() { Failures = [$"The silo {silo.Name} has not answered for its streams ({answer.Outcome})."] };
    }

    private static T? TryRead<T>(MessagePayload payload, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(payload.Encoded.Span, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>A request that cannot be read gets an empty payload, which is no reply.</summary>
    private async ValueTask<MessagePayload> AnswerAsync(MessageContext context, CancellationToken cancellationToken)
    {
        var request = context.Payload.Size <= MaxRequestBytes ? TryRead(context.Payload, BacklogJson.Default.BacklogRequest) : null;
        if (request is null || !Enum.IsDefined(request.Verb))
        {
            return MessagePayload.Empty;
        }

        var bounded = request with { Limit = Math.Clamp(request.Limit, 0, BacklogRequest.MaxLimit) };
        var reply = await _answer!(bounded, context.Sender.Id.DisplayName, cancellationToken).ConfigureAwait(false);
        return MessagePayload.FromBytes(JsonSerializer.SerializeToUtf8Bytes(reply, BacklogJson.Default.BacklogReply));
    }
}
