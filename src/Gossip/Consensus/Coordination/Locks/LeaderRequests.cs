using System.Text;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Tables;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The answer to the question who leads an election.</summary>
/// <param name="Leader">The default value if no node leads.</param>
[WireMessage]
internal readonly partial record struct LeaderReply([Field(1, IsOptional = true)] NodeInstance Leader);

/// <summary>Tells messages who leads. A node without a table, such as a worker or a client beside a database, asks a member that has one.</summary>
internal sealed class LeaderRequests(INodeContext node, MessagingService messages, Elections elections, GossipLocks locks, bool hasTable) : IElections
{
    /// <summary>The reserved message type number. The request is the name in UTF-8, and the reply is a <see cref="LeaderReply"/>.</summary>
    private const int RequestType = 46;

    /// <summary>Short, because another member can answer in place of a silent one.</summary>
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2), FailsFast = true };

    private int _turn;

    public void Serve()
    {
        messages.Elections = this;
        if (hasTable)
        {
            messages.Handlers.Add(RequestType, MessageVerb.Request, AnswerAsync, new() { MaxConcurrency = MessagingService.LeaderLookups });
        }
    }

    public bool Leads(string election) => elections.Leads(election);

    public async Task<NodeInstance?> FindLeaderAsync(string election, CancellationToken cancellationToken) => hasTable
        ? (await locks.FindAsync(election, cancellationToken).ConfigureAwait(false))?.Node
        : await AskMemberAsync(election, cancellationToken).ConfigureAwait(false);

    private async Task<NodeInstance?> AskMemberAsync(string election, CancellationToken cancellationToken)
    {
        var members = node.View.Present
            .Where(static member => member is { IsLocal: false, IsSuspected: false } && member.SystemMetadata.ContainsKey(NodeTable.Role.Keys.Announcement))
            .ToList();
        if (members.Count == 0)
        {
            throw new MemberUnreachableException("No member takes part in elections. Check that a node runs that leader service.");
        }

        var asked = members[(int)((node.Self.Id.LowBits + (uint)Interlocked.Increment(ref _turn)) % (uint)members.Count)];
        var request = MessagePayload.FromBytes(Encoding.UTF8.GetBytes(election));
        var reply = await messages.Sender.Requests.RequestReplyAsync(asked.Id, RequestType, request, Options, cancellationToken).ConfigureAwait(false);
        return LeaderReply.TryRead(reply.Encoded.Span, out var read) && !read.Leader.Id.IsNone ? read.Leader : null;
    }

    private async ValueTask<MessagePayload> AnswerAsync(MessageContext context, CancellationToken cancellationToken)
    {
        if (context.Size is 0 or > CoordinationLimits.MaxNameBytes)
        {
            throw new AnswerException(Answer.Refused("the request is malformed"));
        }

        try
        {
            var holder = await locks.FindAsync(Encoding.UTF8.GetString(context.Payload.Encoded.Span), cancellationToken).ConfigureAwait(false);
            return MessagePayload.FromBytes(WireEncoding.Encode(new LeaderReply(holder?.Node ?? default), LeaderReply.Write));
        }
        catch (GossipException e)
        {
            throw new AnswerException(Answer.Refused(MessageLimits.Truncate(e.Message, MessageLimits.MaxErrorBytes)));
        }
    }
}
