using System.Net;
using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.Logging;
using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the <see cref="AddressCheck"/> for each silo that this silo or client finds, and logs the faults. Errors of the start repeat them.</summary>
internal sealed partial class AddressMonitor(GossipNode node, SafeLogger<AddressWatch> logger) : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(4);

    /// <summary>One cause mostly hits all silos, so a few examples are enough.</summary>
    private const int MaxQuoted = 3;

    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<(NodeInstance Member, IPEndPoint Endpoint)> _reached = [];
    private volatile string[] _faults = [];
    private int _hasStarted;

    /// <summary>The present faults, each after a space. Empty if there are none.</summary>
    public string Faults => string.Concat(_faults.Take(MaxQuoted).Select(static fault => $" {fault}"));

    /// <summary>Whether the silo ports count too. Orleans warns of a connection without data, so they are tried only while this silo starts.</summary>
    public bool ChecksSiloPorts { get; set; }

    /// <summary>A member may be a silo while its metadata is missing. That is fetched from its advertised address.</summary>
    private IEnumerable<Member> Silos => node.Messages.HostLink.LatestMembers
        .Where(static member => SiloAddressMetadata.SiloOf(member) is not null || MessageHostLink.LacksMetadata(member));

    /// <summary>Begins to watch, until the node stops.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _hasStarted, 1) == 0)
        {
            var stop = _stop.Token;
            _ = node.Context.Guard.Watch(Task.Run(() => RunAsync(stop), CancellationToken.None));
        }
    }

    /// <summary>Only cancels, because the source has no timer.</summary>
    public void Dispose() => _stop.Cancel();

    public void Report(string fault) => LogFault(fault);

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        while (node.State != GossipNodeState.Stopped)
        {
            await Task.Delay(Period, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            if (node.State == GossipNodeState.Running)
            {
                await CheckAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        var silos = Silos.ToList();
        var instances = silos.Select(static silo => silo.Instance).ToHashSet();
        _reached.RemoveWhere(reached => !instances.Contains(reached.Member));

        var open = silos.SelectMany(EndpointsOf).Where(pair => !_reached.Contains((pair.Silo.Instance, pair.Endpoint))).ToList();
        var results = await Task.WhenAll(open.Select(pair => CheckAsync(pair.Silo, pair.Endpoint, cancellationToken))).ConfigureAwait(false);
        _reached.UnionWith(open.Where((_, index) => results[index].IsReached).Select(static pair => (pair.Silo.Instance, pair.Endpoint)));

        string[] faults = [.. results.Select(static result => result.Fault).OfType<string>()];
        foreach (var fault in faults.Except(_faults, StringComparer.Ordinal))
        {
            LogFault(fault);
        }

        _faults = faults;
    }

    private IEnumerable<(Member Silo, IPEndPoint Endpoint)> EndpointsOf(Member silo)
    {
        yield return (silo, silo.Address);
        if (ChecksSiloPorts && SiloMetadata.IsStarting(node.View.Local) && AddressCheck.SiloEndpointOf(silo) is { } endpoint)
        {
            yield return (silo, endpoint);
        }
    }

    private async Task<(bool IsReached, string? Fault)> CheckAsync(Member silo, IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        if (!AddressCheck.IsDoubtful(node, silo, endpoint))
        {
            return (IsReached: false, Fault: null);
        }

        var accepts = await AddressCheck.AcceptsAsync(endpoint, cancellationToken).ConfigureAwait(false);
        return (accepts, accepts ? null : AddressCheck.Describe(node, silo, endpoint));
    }

    [LoggerMessage(EventId = 97, Level = LogLevel.Warning, Message = "{Fault}")]
    private partial void LogFault(string fault);
}
