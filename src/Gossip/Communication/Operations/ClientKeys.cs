using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Security;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Operations;

/// <summary>A key request that a member forwards to one of its clients.</summary>
[WireMessage]
internal sealed partial record ClientKeyRequest([Field(40)] NodeInstance Client, [Field(41)] ReadOnlyMemory<byte> Request);

/// <summary>Sends key requests to clients, each through a member that it is connected to.</summary>
/// <remarks>A client receives the same request as a member.</remarks>
internal sealed partial class ClientKeys(INodeContext node, MessagingService messages, IKeyCluster cluster)
{
    /// <summary>The number of a <see cref="ClientKeyRequest"/>. The reply is a <see cref="KeyReport"/>, or empty if the client is not connected.</summary>
    public const int ForwardMessageType = 41;

    private const int Concurrency = 16;

    public void Serve(GossipKeys keys, bool allowsChanges) => messages.Handlers.Add(
        ForwardMessageType,
        MessageVerb.Request,
        (context, token) => OnRequestAsync(context, keys, allowsChanges, token),
        new HandlerOptions { MaxConcurrency = Concurrency });

    /// <inheritdoc cref="IKeyCluster.SendToClientsAsync"/>
    public async Task<MemberKeys[]> SendAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        NodeInstance[] members = [node.Self, .. cluster.Members];
        var lists = await Task.WhenAll(members.Select(member => ListAsync(member, cancellationToken))).ConfigureAwait(false);

        // The member that a client polls comes first, because the client's other connections can be broken without anyone noticing.
        var routes = lists.SelectMany(static list => list.Clients.Polling.Select(client => (Client: client, list.Member)))
            .Concat(lists.SelectMany(static list => list.Clients.Others.Select(client => (Client: client, list.Member))))
            .Where(route => route.Client.Id != node.Self.Id)
            .GroupBy(static route => route.Client, static route => route.Member)
            .OrderBy(static client => client.Key.Id)
            .ToArray();
        var answers = new MemberKeys?[routes.Length];
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, routes.Length, parallelism, async (index, token) =>
        {
            foreach (var member in routes[index])
            {
                answers[index] = await SendThroughAsync(member, routes[index].Key, request, token).ConfigureAwait(false) ?? answers[index];
                if (answers[index] is { IsOutOfReach: false })
                {
                    break;
                }
            }
        }).ConfigureAwait(false);
        return [.. answers.Concat(lists.Select(static list => list.Failure)).OfType<MemberKeys>()];
    }

    [LoggerMessage(58, LogLevel.Information, "Node {Sender} asked this member to forward a key change ({Action} {KeyId}) to the client {Client}.")]
    private static partial void Forwarding(ILogger logger, NodeInstance sender, KeyAction action, string keyId, NodeInstance client);

    private static MessagePayload Failure(string reason, bool isOutOfReach = false) =>
        MessagePayload.FromBytes(KeyReport.Encode(KeyRing.Empty, allowsChanges: !isOutOfReach, reason));

    private async Task<(NodeInstance Member, ClientList Clients, MemberKeys? Failure)> ListAsync(NodeInstance member, CancellationToken token)
    {
        if (member.Id == node.Self.Id)
        {
            return (member, new ClientForwarder(node, messages.Sender).List(), null);
        }

        var (_, answer) = await messages.SendLibraryRequestAsync(member.Id, ClientList.RequestType, MessagePayload.Empty, KeyDistributor.Timeout, token)
            .ConfigureAwait(false);
        if (answer.Outcome == SendOutcome.Handled && ClientList.TryRead(answer.Reply.Encoded.Span, out var list))
        {
            return (member, list, null);
        }

        var error = new GossipKeyException($"Member {member} did not list its clients ({answer.Outcome}). Repeat the call.");
        return (member, new ClientList([], []), new MemberKeys(member, [], error));
    }

    /// <summary>Gets the outcome on a client, or null if the client is not connected to the member.</summary>
    private async Task<MemberKeys?> SendThroughAsync(NodeInstance member, NodeInstance client, KeyRequest request, CancellationToken token)
    {
        var reply = await (member.Id == node.Self.Id ? AskClientAsync(client, request, token) : AskMemberAsync(member, client, request, token))
            .ConfigureAwait(false);
        if (reply.Encoded.IsEmpty)
        {
            return null;
        }

        var report = KeyReport.Read(reply.Encoded.Span) ?? new KeyReport([], AllowsChanges: true, "Its reply is malformed. Repeat the call.");
        var error = report.Refusal is { } reason ? new GossipKeyException($"Client {client} of the member {member}: {reason}") : null;
        return new MemberKeys(client, report.Keys, error) { AllowsChanges = report.AllowsChanges };
    }

    private async Task<MessagePayload> AskMemberAsync(NodeInstance member, NodeInstance client, KeyRequest request, CancellationToken token)
    {
        var payload = MessagePayload.FromBytes(WireEncoding.Encode(new ClientKeyRequest(client, request.Encode()), ClientKeyRequest.Write));
        var (_, answer) = await messages.SendLibraryRequestAsync(member.Id, ForwardMessageType, payload, 2 * KeyDistributor.Timeout, token)
            .ConfigureAwait(false);
        return answer.Outcome switch
        {
            SendOutcome.Handled => answer.Reply,
            _ => Failure($"The member reported no outcome ({answer.Outcome}). Repeat the call."),
        };
    }

    private async Task<MessagePayload> AskClientAsync(NodeInstance client, KeyRequest request, CancellationToken token)
    {
        if (!IsConnected(client))
        {
            return MessagePayload.Empty;
        }

        var (_, answer) = await messages.SendLibraryRequestAsync(
            client.Id, KeyDistributor.KeyChangeMessageType, MessagePayload.FromBytes(request.Encode()), KeyDistributor.Timeout, token).ConfigureAwait(false);
        if (answer.Outcome == SendOutcome.Handled)
        {
            return MessagePayload.FromBytes(answer.Reply.Encoded.ToArray());
        }

        node.ClientDirectory.Check(client.Id);
        return IsConnected(client) ? Failure($"The client did not answer ({answer.Outcome}). Repeat the call, or stop the client.") : MessagePayload.Empty;
    }

    private bool IsConnected(NodeInstance client) => node.ClientDirectory.Current.TryGetValue(client.Id, out var known) && known.Instance == client;

    private async ValueTask<MessagePayload> OnRequestAsync(MessageContext context, GossipKeys keys, bool allowsChanges, CancellationToken token)
    {
        KeyDistributor.RefusePlaintext(keys);
        if (!ClientKeyRequest.TryRead(context.Payload.Encoded.Span, out var message)
            || !KeyRequest.TryRead(message.Request.Span, out var request, out var problem))
        {
            throw new AnswerException(Answer.Refused("the key change is malformed"));
        }

        if (request.Action != KeyAction.List)
        {
            var keyId = RingKey.FormatId(RingKey.IdOf(request.Fingerprint));
            Forwarding(node.Logger, context.Sender, request.Action, keyId, message.Client);
            if (!allowsChanges)
            {
                problem = "Its AllowKeyChanges is false. Change the keys on the client.";
            }
        }

        return problem is null
            ? await AskClientAsync(message.Client, request, token).ConfigureAwait(false)
            : Failure($"The member does not forward the change. {problem}", isOutOfReach: true);
    }
}
