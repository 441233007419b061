using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Gives the messaging layer access to the node. Handlers can be added before the node starts, so most properties are resolved on each use.</summary>
internal sealed class MessagingHost(GossipNode node, TimeProvider time, ILogger logger) : INodeContext, IBroadcastLink
{
    /// <summary>The delay before a broadcast is retried if the engine's queue is full.</summary>
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(20);

    public ClusterView View => node.View;

    public NodeInstance Self => node.Instance;

    public ulong ClusterHash => node.Runtime.Identity.ClusterHash;

    public byte Version => node.Runtime.Identity.Version;

    public ITransport Transport => node.Runtime.Transport;

    public IBroadcastLink Broadcasts => this;

    public IClientLinks Clients => node.Runtime.Pump.Links;

    public INodeHooks Hooks => node.Hooks;

    public MessagingInstruments Instruments => node.Metrics.Messages;

    public TimeProvider TimeProvider => time;

    public ILogger Logger => logger;

    public int MaxDatagramSize => node.Runtime.MaxDatagramSize;

    public void ThrowIfNotMember()
    {
        var state = node.State;
        if (node.RuntimeOrNull is null || state is GossipNodeState.Left or GossipNodeState.Stopped)
        {
            throw new GossipStateException("Sending", state);
        }
    }

    public bool MayRelay => node.Options.Tls is null;

    public bool SpreadsFacts => !node.IsClient;

    public Task AnnounceAsync(string key, MetadataValue value, CancellationToken cancellationToken) => node.Runtime.Pump.CallAsync(
        (engine, now) =>
        {
            engine.ChangeFacts(now, [new FactChange(FactKind.System, key, value)]);
            return true;
        },
        cancellationToken);

    public async ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken)
    {
        if (node.IsClient)
        {
            return false; // a client does not gossip, and sends to each member instead
        }

        while (true)
        {
            var outcome = await node.Runtime.Pump
                .CallAsync((engine, now) => engine.TryBroadcast(now, envelope.Span), cancellationToken).ConfigureAwait(false);
            if (outcome == BroadcastOutcome.Accepted)
            {
                node.Runtime.Counters.CountBroadcastSent();
            }

            if (outcome != BroadcastOutcome.Busy)
            {
                return outcome == BroadcastOutcome.Accepted;
            }

            await Task.Delay(BusyDelay, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
