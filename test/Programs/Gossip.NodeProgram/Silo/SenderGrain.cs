using Gossip;
using Orleans.Concurrency;

namespace Node;

internal interface ISenderGrain : IGrainWithIntegerKey
{
    Task<SendResult> SendAsync(string tag, string text);
}

/// <summary>Sends to all silos with a tag. As a stateless worker, it runs on the silo that calls it.</summary>
[StatelessWorker]
internal sealed class SenderGrain(IGossipMessaging messaging) : Grain, ISenderGrain
{
    /// <summary>Enough for a busy machine, and less than the 30 s of a grain call.</summary>
    private static readonly SendOptions Patient = new() { Timeout = TimeSpan.FromSeconds(20) };

    public async Task<SendResult> SendAsync(string tag, string text) => await messaging.SendAsync(Target.Tag(tag).IncludingSelf(), new SiloNote(text), Patient);
}

internal sealed class SiloNoteHandler(Inbox inbox) : IMessageHandler<SiloNote>
{
    public ValueTask HandleAsync(SiloNote message, MessageContext context, CancellationToken cancellationToken) => inbox.RecordAsync(message.Text);
}
