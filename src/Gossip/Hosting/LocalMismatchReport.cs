using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using Gossip.Node;
using Gossip.Primitives;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Reports that a silo and a node without names refuse each other on one machine. Thread-safe.</summary>
/// <remarks>
/// <c>builder.AddGossip()</c> gives Orleans' ids only to a silo, so the same call in a worker makes a second cluster. Neither node takes the other's names:
/// the silo would lose its clients, and the worker may belong to another application.
/// </remarks>
internal sealed partial class LocalMismatchReport
{
    /// <summary>Orleans' default service id, where a plain node has none. A refusal has no other sign of a silo.</summary>
    private const string SiloServiceId = "default";

    private static readonly ClusterNames Unnamed = NamesOf(new GossipOptions());

    private readonly ConcurrentDictionary<NodeEndpoint, string> _problems = new();

    /// <summary>Handles a refused join, in either direction.</summary>
    public void OnOtherNames(GossipNode node, NodeEndpoint peer, ClusterNames names)
    {
        if (Evaluate(node, peer, names) is not { } problem)
        {
            _problems.TryRemove(peer, out _); // the process may have restarted with a name of its own
        }
        else if (_problems.TryAdd(peer, problem))
        {
            LogSplit(node.Logger, problem);
        }
    }

    /// <summary>Describes the problem while the other process runs outside this cluster.</summary>
    public string? FindProblem(ClusterView view)
    {
        foreach (var (peer, problem) in _problems)
        {
            var isMember = view.Present.Any(member => member.Endpoint.SharesAddressWith(peer));
            if (!isMember && IsListening(peer))
            {
                return problem;
            }
        }

        return null;
    }

    private static string? Evaluate(GossipNode node, NodeEndpoint peer, ClusterNames names)
    {
        if (!AddressPlan.IsDefaultEndpoint(peer)) // also limits the number of problems
        {
            return null;
        }

        var own = NamesOf(node.Options);
        if (node.Options.HasSilosAsSeeds && names == Unnamed)
        {
            return Describe(node.View.Local.Endpoint, own, $"the process at {peer}");
        }

        var hasDefaults = own == Unnamed && node.Options.GuessesSeeds();
        return hasDefaults && names.ServiceId == SiloServiceId ? Describe(peer, names, "this process") : null;
    }

    private static string Describe(NodeEndpoint seed, ClusterNames ids, string process) =>
        $"The node at {seed} uses Orleans' ClusterId and ServiceId, but {process} has no ServiceId, so they cannot exchange messages. To connect them, "
        + $"give {process} Gossip:ClusterName={UntrustedText.Clean(ids.ClusterName)}, Gossip:ServiceId={ids.ServiceId} and Gossip:Seeds={seed}. "
        + "If they are unrelated, give it its own Gossip:ClusterName.";

    private static ClusterNames NamesOf(GossipOptions options) => new(options.ClusterName, options.ServiceId);

    /// <summary>Reads the system's list, because a trial bind could take the port from a silo that restarts.</summary>
    private static bool IsListening(NodeEndpoint peer)
    {
        try
        {
            var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
            return listeners.Contains(peer.ToIPEndPoint()) || listeners.Contains(new IPEndPoint(IPAddress.Any, peer.Port));
        }
        catch (Exception e) when (e is NetworkInformationException or PlatformNotSupportedException)
        {
            return true; // nothing shows that the process has ended
        }
    }

    [LoggerMessage(116, LogLevel.Warning, "{Problem}")]
    private static partial void LogSplit(ILogger logger, string problem);
}
