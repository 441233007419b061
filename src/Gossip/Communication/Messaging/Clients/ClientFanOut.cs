using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Sends one message to <see cref="Target.Clients"/>. It asks each member for its clients, and chooses one member to reach each client.</summary>
/// <remarks>
/// The sender chooses, so that no client gets a copy from a second member. It prefers the client's contact, because the
/// client's other connections can be broken without anyone noticing. A contact forwards at once, so a member that does not answer delays only its own clients,
/// and clients without a known contact.
/// </remarks>
internal sealed class ClientFanOut(INodeContext host, MessageSender sender, int type, MessagePayload payload, SendOptions options, CancellationToken token)
{
    /// <summary>The most bytes in the copies of the payload, one for each member, that exist at the same time.</summary>
    private const int MaxCopiedBytes = 64 << 20;

    /// <summary>The part of the remaining time that a member waits for its clients. The rest is for the way to the member and back.</summary>
    private const double ForwardingShare = 0.9;

    private readonly Instant _start = host.TimeProvider.GetInstant();
    private readonly ClientForwarder _local = new(host, sender);
    private readonly ConcurrentDictionary<NodeId, bool> _assigned = new() { [host.Self.Id] = true };
    private readonly ConcurrentQueue<TargetResult> _results = new();

    private TimeSpan Remaining => options.Timeout - host.TimeProvider.Since(_start);

    public async Task<SendResult> SendAsync()
    {
        using var copies = new SemaphoreSlim(Math.Max(1, MaxCopiedBytes / Math.Max(1, payload.Size)));
        NodeInstance[] members = [host.Self, .. host.View.Present.Where(static member => !member.IsLocal).Select(static member => member.Instance)];
        var lists = Array.ConvertAll(members, ListAsync);
        var throughContacts = members.Select(async (member, i) => await ForwardAsync(member, (await lists[i].ConfigureAwait(false)).Polling, copies)
            .ConfigureAwait(false));
        await Task.WhenAll([.. throughContacts, ThroughOthersAsync()]).ConfigureAwait(false);
        return new SendResult([.. _results.OrderBy(static result => result.Target.Id)]);

        async Task ThroughOthersAsync()
        {
            var all = await Task.WhenAll(lists).ConfigureAwait(false);
            var polling = all.SelectMany(static list => list.Polling).Select(static client => client.Id).ToHashSet();
            await Task.WhenAll(members.Select((member, i) => ForwardAsync(member, all[i].Others.Where(client => !polling.Contains(client.Id)), copies)))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Gets the clients of a member. If that fails, the member itself appears in the result, because its clients may miss the message.</summary>
    private async Task<ClientList> ListAsync(NodeInstance member)
    {
        if (member.Id == host.Self.Id)
        {
            return _local.List();
        }

        var halfTheTime = new RequestOptions { Timeout = options.Timeout - (options.Timeout / 2) };
        var (_, answer) = await sender.Requests.RequestAsync(member.Id, ClientList.RequestType, MessagePayload.Empty, halfTheTime, token).ConfigureAwait(false);
        if (answer.Outcome == SendOutcome.Handled && ClientList.TryRead(answer.Reply.Encoded.Span, out var list))
        {
            return list;
        }

        Fail([member], answer, "this member did not list its clients");
        return new ClientList([], []);
    }

    /// <summary>Lets a member send the message to those of the clients that no other member has been chosen for.</summary>
    private async Task ForwardAsync(NodeInstance member, IEnumerable<NodeInstance> candidates, SemaphoreSlim copies)
    {
        ImmutableArray<NodeInstance> clients = [.. candidates.Where(client => _assigned.TryAdd(client.Id, true))];
        if (clients.IsEmpty)
        {
            return;
        }

        await copies.WaitAsync(token).ConfigureAwait(false);
        try
        {
            if (Remaining is not { Ticks: > 0 } timeout)
            {
                Fail(clients, Answer.NoneWithin(options.Timeout), "the message was not sent");
            }
            else if (member.Id == host.Self.Id)
            {
                Report(member, clients, await _local.SendAsync(clients, type, payload, options with { Timeout = timeout }, token).ConfigureAwait(false));
            }
            else
            {
                await RequestAsync(member, clients, timeout).ConfigureAwait(false);
            }
        }
        catch (MessageTooLargeException e)
        {
            Fail(clients, Answer.Refused(e.Message), "the message and the list of clients are too large together");
        }
        finally
        {
            copies.Release();
        }
    }

    private async Task RequestAsync(NodeInstance member, ImmutableArray<NodeInstance> clients, TimeSpan timeout)
    {
        var content = BundleFormat.Close(payload);
        var message = new ClientMessage(
            clients, type, (int)content.Kind, content.Encoded, timeout * ForwardingShare, options.Delivery, options.WhenFull, options.MayCompress);
        var request = new RequestOptions { Headers = options.Headers, Timeout = timeout, MayCompress = options.MayCompress };
        var (_, answer) = await sender.Requests.RequestAsync(member.Id, ClientMessage.RequestType, MessagePayload.FromBytes(message.Encode()), request, token)
            .ConfigureAwait(false);
        if (answer.Outcome == SendOutcome.Handled && ClientOutcomes.TryRead(answer.Reply.Encoded.Span, out var reply))
        {
            Report(member, clients, reply.Outcomes.Select(static each => new TargetResult(each.Client, each.Outcome, Clean(each.Error))));
        }
        else
        {
            Fail(clients, answer, $"the member {member}, which forwards to this client, reported no outcome");
        }

        static string? Clean(string? error) => string.IsNullOrEmpty(error) ? null : UntrustedText.Clean(error);
    }

    private void Report(NodeInstance member, ImmutableArray<NodeInstance> clients, IEnumerable<TargetResult> results)
    {
        var byId = results.DistinctBy(static result => result.Target.Id).ToDictionary(static result => result.Target.Id);
        foreach (var client in clients)
        {
            _results.Enqueue(byId.TryGetValue(client.Id, out var result)
                ? result
                : new TargetResult(client, SendOutcome.Unreachable, $"the client is no longer connected to the member {member}"));
        }
    }

    private void Fail(ImmutableArray<NodeInstance> targets, in Answer answer, string what)
    {
        var (outcome, reason) = answer.Outcome switch
        {
            SendOutcome.Handled or SendOutcome.Sent => (SendOutcome.Failed, "its reply is malformed"),
            _ => (answer.Outcome, answer.Error),
        };
        foreach (var target in targets)
        {
            _results.Enqueue(new TargetResult(target, outcome, $"{what}: {reason}"));
        }
    }
}
