using System.Net.Sockets;
using Gossip.Discovery;
using Gossip.Primitives;
using Gossip.Security;
using Gossip.Swim;
using Gossip.Transport;

namespace Gossip.Runtime;

/// <summary>
/// Joins a cluster through addresses, and returns a result for each address. Names are resolved again for each join, and the endpoints of a name are tried
/// in quick succession.
/// </summary>
internal sealed class Joiner(Pump pump, PendingJoins pending, SeedResolver resolver, Func<NodeEndpoint> self, TimeProvider time)
{
    private readonly long[] _outcomes = new long[Enum.GetValues<JoinFailure>().Length];

    /// <summary>Finds out whether the key or the cluster's name made the node at an endpoint refuse this one.</summary>
    public Func<NodeEndpoint, CancellationToken, Task<string>>? ExplainKeyMismatch { get; init; }

    public SeedStatus SeedStatus { get; } = new();

    /// <summary>The number of attempts by their outcome.</summary>
    public IEnumerable<(JoinFailure Outcome, long Count)> Outcomes =>
        Enum.GetValues<JoinFailure>().Select(outcome => (outcome, Volatile.Read(ref _outcomes[(int)outcome])));

    /// <summary>Tries all addresses at the same time.</summary>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(IEnumerable<string> addresses, CancellationToken cancellationToken) =>
        await Task.WhenAll(addresses.Select(address => JoinAsync(address, cancellationToken))).ConfigureAwait(false);

    /// <summary>Gets the current endpoints of an address. Empty when it cannot be resolved.</summary>
    public async Task<IReadOnlyList<NodeEndpoint>> ResolveAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            return await LookUpAsync(address, cancellationToken).ConfigureAwait(false);
        }
        catch (SeedUnresolvableException)
        {
            return [];
        }
    }

    /// <summary>Tries the endpoints of an address until one accepts the node.</summary>
    public async Task<JoinResult> JoinAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            var endpoints = await LookUpAsync(address, cancellationToken).ConfigureAwait(false);
            return (await JoinAsync(address, endpoints, cancellationToken).ConfigureAwait(false)).Result;
        }
        catch (SeedUnresolvableException e)
        {
            Interlocked.Increment(ref _outcomes[(int)JoinFailure.Unresolvable]);
            return new JoinResult(address, JoinFailure.Unresolvable, null, e);
        }
    }

    /// <summary>Tries the given endpoints of an address. There must be at least one.</summary>
    public async Task<JoinOutcome> JoinAsync(string address, IReadOnlyList<NodeEndpoint> endpoints, CancellationToken cancellationToken)
    {
        var others = SeedEndpoints.SelectUnknown(endpoints, self(), static _ => false);
        if (others.Count == 0)
        {
            return new JoinOutcome(CreateResult(address, endpoints[0], JoinStatus.Self, null), endpoints[0]);
        }

        var outcomes = await StaggeredAttempts.RunAsync(
            others,
            async (endpoint, token) => new JoinOutcome(await JoinAsync(address, endpoint, token).ConfigureAwait(false), endpoint),
            static outcome => outcome.Result.Succeeded,
            time,
            cancellationToken).ConfigureAwait(false);
        return outcomes[^1].Result.Succeeded ? outcomes[^1] : JoinOutcome.CombineFailures(address, outcomes);
    }

    private static bool IsDenial(Exception? cause) => cause is null
        or SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData }
        or LookupException { IsDenial: true };

    private async Task<IReadOnlyList<NodeEndpoint>> LookUpAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            var endpoints = await resolver.ResolveAsync(GossipAddress.Parse(address), cancellationToken).ConfigureAwait(false);
            SeedStatus.OnResolved(address, endpoints);
            return endpoints;
        }
        catch (SeedUnresolvableException e) when (IsDenial(e.InnerException))
        {
            SeedStatus.OnResolved(address, []);
            throw;
        }
        catch (SeedUnresolvableException)
        {
            SeedStatus.OnLookupUnanswered(address);
            throw;
        }
    }

    /// <summary>Tries one endpoint of an address.</summary>
    private async Task<JoinResult> JoinAsync(string address, NodeEndpoint endpoint, CancellationToken cancellationToken)
    {
        var result = await JoinAndCountAsync().ConfigureAwait(false);

        // After a StaleGeneration answer, the node raises its generation, which ends its other pending joins as Stopped. Both cases get one retry.
        return result.Failure is JoinFailure.StaleGeneration or JoinFailure.Stopped ? await JoinAndCountAsync().ConfigureAwait(false) : result;

        async Task<JoinResult> JoinAndCountAsync()
        {
            var attempt = await JoinOnceAsync(address, endpoint, cancellationToken).ConfigureAwait(false);
            Interlocked.Increment(ref _outcomes[(int)attempt.Failure]);
            return attempt;
        }
    }

    private async Task<JoinResult> JoinOnceAsync(string address, NodeEndpoint endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var settled = await pending.RequestAsync(
                endpoint, token => pump.CallAsync((engine, now) => engine.Join(now, endpoint, token), cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            SeedStatus.OnJoinEnded(endpoint, isVacant: settled.Status is JoinStatus.Vacant or JoinStatus.Self or JoinStatus.ClusterMismatch);
            var reason = settled.Status == JoinStatus.KeyMismatch && ExplainKeyMismatch is { } explain
                ? await explain(endpoint, cancellationToken).ConfigureAwait(false)
                : settled.Reason;
            return CreateResult(address, endpoint, settled.Status, settled.Subject, reason);
        }
        catch (GossipStateException)
        {
            return CreateResult(address, endpoint, JoinStatus.Stopped, null); // the node has stopped
        }
    }

    private static JoinResult CreateResult(string address, NodeEndpoint endpoint, JoinStatus status, NodeInstance? acceptedBy, string? reason = null)
    {
        var (failure, problem) = status switch
        {
            JoinStatus.Accepted => (JoinFailure.None, ""),
            JoinStatus.Unreachable or JoinStatus.Vacant when !endpoint.HasSocket => (JoinFailure.Unreachable,
                "no gossip node responds at this URL. Check that the application is running and maps gossip at this path (MapGossip, "
                + "AddGossipWebListener). Its AllowedNetworks, if set, must contain this node's or the proxy's address. "
                + "If a proxy lacks WebSockets, use http:// or https:// instead of ws:// or wss://."),
            JoinStatus.Unreachable when reason is not null => (JoinFailure.Unreachable, reason),
            JoinStatus.Unreachable or JoinStatus.Vacant => (JoinFailure.Unreachable,
                "no process accepts TCP connections there. If that node is running, check firewalls, its BindAddress (not loopback) and its AllowedNetworks."),
            JoinStatus.TimedOut => (JoinFailure.TimedOut,
                "a process accepted the connection but did not respond. Check that the port belongs to a gossip node with the same EncryptionKeys. "
                + "Its AllowedNetworks, if set, must contain this node's address."),
            JoinStatus.ClusterMismatch => (JoinFailure.ClusterMismatch,
                $"the node there belongs to another cluster{(reason is null ? "" : $": {reason}")}. "
                + "Give both the same ClusterName (Orleans' ClusterId) and ServiceId."),
            JoinStatus.OtherTable => (JoinFailure.ClusterMismatch,
                "the node there has the same cluster name, but a different table. See the log or the health check for the side to stop."),
            JoinStatus.VersionMismatch => (JoinFailure.VersionMismatch,
                $"{reason ?? "the node there does not accept this version"}. Check the library's version and ApplicationVersion on both sides."),
            JoinStatus.Self => (JoinFailure.Self, "it is this node itself. Add the address of another node."),
            JoinStatus.DuplicateId => (JoinFailure.DuplicateId,
                "another running process has this node's identity. Give each process its own NodeId and its own Table.DataDirectory, not a copy. "
                + "If the other process is an earlier run of this node that has just ended, it will be declared dead within seconds, and this node retries."),
            JoinStatus.StaleGeneration => (JoinFailure.StaleGeneration,
                "the cluster knows a later generation of this node, because the clock went back, or another process used its identity. "
                + "The node retries with a higher generation, unless that process has taken its data directory."),
            JoinStatus.Full => (JoinFailure.Full, "the node there has reached its limit of members. Raise MaxMembers on every node."),
            JoinStatus.NotReady when reason is not null => (JoinFailure.NotReady, $"{reason}. This node retries."),
            JoinStatus.NotReady => (JoinFailure.NotReady,
                "the node there has not joined its own cluster yet, so it cannot tell whether all members support this node's protocol. This node retries."),
            JoinStatus.KeyMismatch => (JoinFailure.KeyMismatch, reason ?? KeyMismatchProbe.Unexplained),
            JoinStatus.TokenRefused => (JoinFailure.TokenRefused,
                "the web server there refuses this node's bearer token. Give every node the same Web.Token. "
                + "If a proxy requires its own token, exempt this path in the proxy."),
            JoinStatus.TlsMismatch => (JoinFailure.TlsMismatch, reason),
            JoinStatus.CertificateRefused => (JoinFailure.CertificateRefused, reason),
            JoinStatus.NodeIdRefused => (JoinFailure.NodeIdRefused, reason),
            _ => (JoinFailure.Stopped, "this node left or stopped during the join."),
        };
        if (failure == JoinFailure.None)
        {
            return new JoinResult(address, failure, acceptedBy, null);
        }

        var resolved = endpoint.ToString().StartsWith(address, StringComparison.Ordinal) ? null : endpoint.ToString(); // a seed may omit its port
        var seed = resolved is null ? UntrustedText.Clean(address) : $"{UntrustedText.Clean(address)} ({resolved})";
        var error = new GossipJoinException(failure, $"Cannot join through {seed}: {problem}");
        return new JoinResult(address, failure, null, error) { Problem = problem, Resolved = resolved };
    }
}
