using Gossip.Discovery;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>What a <see cref="NodeRuntime"/> is made of. The runtime owns the transport and the dialer.</summary>
/// <param name="Identity">The identity of the node.</param>
/// <param name="Engine">The options of the first generation's engine.</param>
/// <param name="Random">The source of all random choices, so that a simulation can repeat them.</param>
/// <param name="Transport">Carries the packets: the sockets, or a network in memory.</param>
/// <param name="Sockets">The sockets. A node on a network in memory opens none.</param>
/// <param name="Dialer">Opens connections to URLs.</param>
/// <param name="Keys">The keys that encrypt the packets.</param>
/// <param name="Names">The names of the cluster, for which the keys are derived.</param>
/// <param name="Resolver">Resolves the names of seeds.</param>
/// <param name="SeedSources">The providers of further seeds.</param>
/// <param name="Callbacks">The calls to the node.</param>
internal sealed record RuntimeSetup(
    NodeIdentity Identity,
    EngineOptions Engine,
    SeededRandom Random,
    ITransport Transport,
    SocketTransport Sockets,
    IDisposable Dialer,
    GossipKeys Keys,
    ClusterNames Names,
    SeedResolver Resolver,
    SeedSources SeedSources,
    RuntimeCallbacks Callbacks)
{
    /// <summary>The seeds, if they list all nodes.</summary>
    public CompleteSeedLookup? AllNodes { get; init; }

    /// <inheritdoc cref="SeedRetry.WarnsOnlyAfterGrace"/>
    public bool WarnsOfSeedsOnlyAfterGrace { get; init; }
}

/// <summary>The calls from a <see cref="NodeRuntime"/> to its node.</summary>
/// <param name="OnFailed">Called on the pump when an exception has ended it. It must stop the node.</param>
/// <param name="ConfirmDirectory">Reads whether the data directory, if there is one, is still this process's. Called on the pump.</param>
/// <param name="OtherNamesSeen">Called with the address and the names of a node of another cluster, after a refused join.</param>
internal sealed record RuntimeCallbacks(Action OnFailed, Func<bool> ConfirmDirectory, Action<NodeEndpoint, ClusterNames>? OtherNamesSeen);
