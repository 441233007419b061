using System.Text.Json;

namespace Gossip.Silos;

/// <summary>Gives orders to one silo, which can be this node's own.</summary>
internal sealed class SiloOrders(GossipNode node, ClusterMember silo)
{
    public const int MessageType = 119;

    private static readonly TimeSpan CancelTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time for one answer.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Carries out the orders without a request, if the silo is this node's own.</summary>
    public Func<SiloOrder, CancellationToken, Task<OrderReply>>? OwnDesk { get; init; }

    /// <exception cref="SiloOrderException">The silo refuses the order, or does not answer.</exception>
    public Task GiveAsync(OrderKind kind, CancellationToken cancellationToken) => GiveAsync(new SiloOrder(kind), cancellationToken);

    /// <exception cref="SiloOrderException">The silo refuses the order, or does not answer.</exception>
    public Task GiveAsync(SiloOrder order, CancellationToken cancellationToken) => AskAsync(order, cancellationToken);

    /// <summary>Starts a job or joins the running one, and follows it to its end. The token also cancels the job.</summary>
    /// <exception cref="SiloOrderException">The silo refuses the order or stops answering, or another caller cancels the job.</exception>
    public async Task<OrderReply> RunAsync(JobKind job, Action<OrderReply>? onProgress, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            // The wait for the start ignores the token, because the order to cancel could otherwise overtake the start.
            var reply = await AskAsync(new SiloOrder(OrderKind.Start, job), CancellationToken.None).ConfigureAwait(false);
            while (reply.IsRunning)
            {
                onProgress?.Invoke(reply);
                reply = await AskAsync(new SiloOrder(OrderKind.Follow, job), cancellationToken).ConfigureAwait(false);
            }

            return reply;
        }
        catch (OperationCanceledException)
        {
            using var limit = new CancellationTokenSource(CancelTimeout, TimeProvider.System);
            await ((Task)AskAsync(new SiloOrder(OrderKind.Cancel, job), limit.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<OrderReply> AskAsync(SiloOrder order, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var addressed = order with { Silo = SiloMetadata.AddressOf(silo) };
        var reply = await (OwnDesk ?? RequestAsync)(addressed, cancellationToken).ConfigureAwait(false);
        return reply.Refusal is null ? reply : throw Failure(reply.Refusal);
    }

    private async Task<OrderReply> RequestAsync(SiloOrder order, CancellationToken cancellationToken)
    {
        const string IsOff = "does not support cordon, drain and migration commands. It needs silo.AddGossipPlacement().";
        if (silo.IsLocal)
        {
            throw Failure(IsOff);
        }

        try
        {
            var request = MessagePayload.FromBytes(JsonSerializer.SerializeToUtf8Bytes(order, OrderJson.Default.SiloOrder));
            var reply = await node.Messages.RequestAsync(silo.Id, MessageType, request, new() { Timeout = Timeout }, cancellationToken).ConfigureAwait(false);
            return JsonSerializer.Deserialize(reply.Encoded.Span, OrderJson.Default.OrderReply) ?? throw new JsonException();
        }
        catch (Exception e) when (e is NoHandlerException or JsonException)
        {
            throw Failure(IsOff, e);
        }
        catch (RequestException e)
        {
            throw Failure($"did not confirm the command. Run `gossip silos` to see its state. {e.Message}", e);
        }
    }

    private SiloOrderException Failure(string text, Exception? cause = null) => new($"The silo {silo.Name} at {SiloMetadata.AddressOf(silo)} {text}", cause);
}

/// <summary>An order that has failed. The provider and the tool each turn it into their own exception.</summary>
internal sealed class SiloOrderException(string message, Exception? cause) : GossipException(message, cause);
