using System.Text.Json;

namespace Gossip.Silos;

/// <summary>Gives commands to one silo, which can be this node's own.</summary>
internal sealed class SiloCommandClient(GossipNode node, ClusterMember silo)
{
    public const int MessageType = 119;

    private static readonly TimeSpan CancelTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time for one answer.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Carries out the commands without a request, if the silo is this node's own.</summary>
    public Func<SiloCommand, CancellationToken, Task<SiloCommandReply>>? LocalHandler { get; init; }

    /// <exception cref="SiloCommandException">The silo refuses the command, or does not answer.</exception>
    public Task GiveAsync(SiloCommandKind kind, CancellationToken cancellationToken) => GiveAsync(new SiloCommand(kind), cancellationToken);

    /// <exception cref="SiloCommandException">The silo refuses the command, or does not answer.</exception>
    public Task GiveAsync(SiloCommand command, CancellationToken cancellationToken) => AskAsync(command, cancellationToken);

    /// <summary>Starts a job or joins the running one, and follows it to its end. The token also cancels the job.</summary>
    /// <exception cref="SiloCommandException">The silo refuses the command or stops answering, or another caller cancels the job.</exception>
    public async Task<SiloCommandReply> RunAsync(JobKind job, Action<SiloCommandReply>? onProgress, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            // The wait for the start ignores the token, because the command to cancel could otherwise overtake the start.
            var reply = await AskAsync(new SiloCommand(SiloCommandKind.Start, job), CancellationToken.None).ConfigureAwait(false);
            while (reply.IsRunning)
            {
                onProgress?.Invoke(reply);
                reply = await AskAsync(new SiloCommand(SiloCommandKind.Follow, job), cancellationToken).ConfigureAwait(false);
            }

            return reply;
        }
        catch (OperationCanceledException)
        {
            using var limit = new CancellationTokenSource(CancelTimeout, TimeProvider.System);
            await ((Task)AskAsync(new SiloCommand(SiloCommandKind.Cancel, job), limit.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<SiloCommandReply> AskAsync(SiloCommand command, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var addressed = command with { Silo = SiloMetadata.AddressOf(silo) };
        var reply = await (LocalHandler ?? RequestAsync)(addressed, cancellationToken).ConfigureAwait(false);
        return reply.Refusal is null ? reply : throw Failure(reply.Refusal);
    }

    private async Task<SiloCommandReply> RequestAsync(SiloCommand command, CancellationToken cancellationToken)
    {
        const string IsOff = "does not support cordon, drain and migration commands. It needs silo.AddGossipPlacement().";
        if (silo.IsLocal)
        {
            throw Failure(IsOff);
        }

        try
        {
            var request = MessagePayload.FromBytes(JsonSerializer.SerializeToUtf8Bytes(command, SiloCommandJson.Default.SiloCommand));
            var reply = await node.Messages.RequestAsync(silo.Id, MessageType, request, new() { Timeout = Timeout }, cancellationToken).ConfigureAwait(false);
            return JsonSerializer.Deserialize(reply.Encoded.Span, SiloCommandJson.Default.SiloCommandReply) ?? throw new JsonException();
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

    private SiloCommandException Failure(string text, Exception? cause = null) => new($"The silo {silo.Name} at {SiloMetadata.AddressOf(silo)} {text}", cause);
}

/// <summary>A command that has failed. The provider and the tool each turn it into their own exception.</summary>
internal sealed class SiloCommandException(string message, Exception? cause) : GossipException(message, cause);
