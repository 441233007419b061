using Gossip.Silos;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Tells the tool and the dashboard which silos are silent. Their nodes may lack Orleans' membership, and cannot tell silent from dead.</summary>
internal sealed class SilentSiloRequests(MessagingService messaging)
{
    private const int RequestType = 45;

    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2), FailsFast = true };

    public void Serve() => messaging.Handlers.Add(RequestType, MessageVerb.Request, (_, _) =>
    {
        var silent = new SilentSilos([.. messaging.Silos.ListSilent().Take(SilentSilos.MaxCount)]);
        return ValueTask.FromResult(MessagePayload.FromBytes(WireEncoding.Encode(silent, SilentSilos.Write)));
    });

    /// <summary>Asks a responsive silo, if there is any dead one. Without an answer, this node's own knowledge counts.</summary>
    public async Task<IReadOnlyList<SilentSilo>> AskAsync(CancellationToken cancellationToken)
    {
        List<SilentSilo> own = [.. messaging.Silos.ListSilent()];
        var silos = messaging.Silos.ByGossip.View.Members.Where(static member => SiloMetadata.AddressOf(member) is not null).ToList();
        var witness = silos.Find(static silo => silo is { State: MemberState.Alive, IsSuspected: false } && !SiloMetadata.IsPaused(silo));
        if (witness is null || silos.Exists(static silo => silo.IsLocal) || !silos.Exists(static silo => silo.State == MemberState.Dead))
        {
            return own;
        }

        var (_, answer) = await messaging.Sender.Requests.RequestAsync(witness.Id, RequestType, MessagePayload.Empty, Options, cancellationToken)
            .ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled && SilentSilos.TryRead(answer.Reply.Encoded.Span, out var silent) ? silent.Silos : own;
    }
}
