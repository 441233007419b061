using System.Xml;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>Passes a key ring from a running instance to a new one, without the voters. Encrypted keys stay encrypted.</summary>
internal sealed class KeyRingTransfer(GossipNode node, string prefix)
{
    private const int MessageType = 123; // shared with FusionCache, which uses this number only for one-way messages

    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2) };

    public IDisposable Offer(Func<KeyRingSnapshot> copy) => node.Messages.HandleRequest(MessageType, (request, _) =>
    {
        var isOwn = (string?)XElement.Parse(request.ReadText()).Attribute("prefix") == prefix;
        return new ValueTask<MessagePayload>(ToPayload((isOwn ? copy() : KeyRingSnapshot.Empty).ToXml()));
    });

    /// <summary>Returns the first answer that has keys, so that an unresponsive member delays nothing.</summary>
    public async Task<KeyRingSnapshot?> FetchAsync()
    {
        if (node.State != GossipNodeState.Running)
        {
            return null;
        }

        await foreach (var answer in Task.WhenEach(node.View.Present.Where(static member => !member.IsLocal).Select(AskAsync)).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is { Entries.IsEmpty: false } copy)
            {
                return copy;
            }
        }

        return null;
    }

    private static MessagePayload ToPayload(XElement element) => MessagePayload.FromText(element.ToString(SaveOptions.DisableFormatting));

    private async Task<KeyRingSnapshot> AskAsync(ClusterMember member)
    {
        try
        {
            var request = ToPayload(new XElement("get", new XAttribute("prefix", prefix)));
            var reply = await node.Messages.RequestAsync(member.Id, MessageType, request, Options, CancellationToken.None).ConfigureAwait(false);
            return KeyRingSnapshot.FromXml(XElement.Parse(reply.ReadText()));
        }
        catch (Exception e) when (e is GossipException or XmlException)
        {
            return KeyRingSnapshot.Empty; // not every member uses Data Protection
        }
    }
}
