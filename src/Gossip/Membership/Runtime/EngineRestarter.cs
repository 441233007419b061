using Gossip.Primitives;
using Gossip.Swim;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Replaces a node's engine when the node needs a new generation. A generation is one run of the engine, and each has a higher number.</summary>
internal sealed class EngineRestarter(RuntimeSetup setup, NodeIdentity identity, Pump pump, TimeProvider time, ILogger logger)
{
    private volatile bool _isLeaving;

    public void OnLeaving() => _isLeaving = true;

    /// <summary>Begins a new generation after the node has left. Call it on the pump.</summary>
    public void Rejoin(Moment now)
    {
        _isLeaving = false;
        identity.AdvanceGeneration(time.GetUtcNow(), above: 0, setup.Random);
        BeginNext(now, joining: true);
    }

    /// <summary>
    /// Starts a generation that is higher than <paramref name="known"/>, the one that other nodes remember for this node. The node keeps its tags and
    /// metadata, and rejoins through the members that it knows.
    /// </summary>
    public void RaiseAbove(ulong known)
    {
        if (known < identity.Instance.Generation || _isLeaving)
        {
            return; // already raised, or the node is leaving or has left
        }

        if (!setup.Callbacks.ConfirmDirectory())
        {
            return; // the later generation is that of the directory's new owner, which must stay the member
        }

        identity.AdvanceGeneration(time.GetUtcNow(), above: known, setup.Random);
        GossipLog.GenerationRaised(logger, known, identity.Instance);
        BeginNext(pump.Now, joining: false);
    }

    private void BeginNext(Moment now, bool joining) => pump.ReplaceEngine((previous, outbox) =>
    {
        previous.Abandon(now);
        var next = new GossipEngine(setup.Engine with { Self = identity.Instance, RandomSeed = setup.Random.NextUInt64() }, outbox);
        next.Start(now, joining);
        next.InheritMetadata(now, previous);
        if (!joining)
        {
            next.JoinThroughMembersOf(now, previous);
        }

        return next;
    });
}
