using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives Orleans' membership to the node of a client with another provider, as its seeds and for its messages. It asks the silos, because a list of
/// gateways has neither silo ports nor all silos. It resolves its services late, because it is a part of the options.
/// </summary>
internal sealed partial class ClientMembership(IServiceProvider services, SafeLogger<ClientMembership> logger) : ISeedProvider
{
    /// <summary>The polling interval while gossip's view differs from the last copy of Orleans' membership.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly DatabaseFallbackRule _failures = new(TimeProvider.System);
    private volatile (SiloAddress Address, SiloStatus Status)[] _silos = [];
    private volatile Dictionary<SiloAddress, string>? _gossipAddresses;
    private long _readAt;
    private long _changedAt;
    private Answer _last;

    private enum Answer
    {
        None,
        Failed,
        FromMemory,
        FromTable,
    }

    private GossipNode Node => field ??= services.GetRequiredService<GossipNode>();

    private MembershipFetcher Copies => field ??= services.GetRequiredService<MembershipFetcher>();

    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        new(GossipPorts.SeedsOf(_silos, Node, services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value, _gossipAddresses));

    /// <summary>Asks Orleans once. A failure keeps the last answer.</summary>
    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            var copy = await Copies.FetchAsync(SilosOf(Node.View.InState(MemberState.Alive)), cancellationToken).ConfigureAwait(false);
            if (copy is not null)
            {
                _failures.OnCopy();
                _gossipAddresses = copy.GossipAddresses;
                Take(copy.Silos, Answer.FromMemory);
                return;
            }

            var isReadDue = !Copies.IsOffered || _failures.OnFailure();
            if (!isReadDue && _silos.Length > 0)
            {
                return;
            }

            var management = services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);
            var silos = await management.GetHosts(onlyActive: false, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
            Take(silos, Answer.FromTable);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            Node.Messages.HostLink.ReportMembershipFailure(
                $"This client has no list of silos, because IManagementGrain.GetHosts failed with {e.GetType().Name}: {e.Message} "
                + $"Allow {typeof(IMembershipCopyGrain).FullName} in your grain call filters.");
            if (_last != Answer.Failed)
            {
                _last = Answer.Failed;
                LogUnread(e.Message);
            }
        }
    }

    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        var longest = services.GetRequiredService<IOptions<GatewayOptions>>().Value.GatewayListRefreshPeriod;
        using var timer = new PeriodicTimer(Period, TimeProvider.System);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            if (IsQuestionDue(longest))
            {
                await ReadAsync(cancellationToken).ConfigureAwait(false);
            }
            else
            {
                _failures.OnSettled();
            }
        }
    }

    public override string ToString() => "Orleans' membership";

    private static HashSet<SiloAddress> SilosOf(IEnumerable<global::Gossip.ClusterMember> members) =>
        [.. members.Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>()];

    private bool IsQuestionDue(TimeSpan longest)
    {
        var age = TimeProvider.System.GetElapsedTime(_readAt);
        if (_last == Answer.Failed || age >= longest)
        {
            return true;
        }

        var view = Node.View;
        var disputed = SilosOf(view.InState(MemberState.Alive));
        disputed.SymmetricExceptWith(_silos.Where(static silo => silo.Status == SiloStatus.Active).Select(static silo => silo.Address));
        if (disputed.Count == 0)
        {
            return false;
        }

        if (_last == Answer.FromMemory || disputed.Overlaps(SilosOf(view.Members)))
        {
            return true;
        }

        // A silo without gossip, or behind a blocked port, can stay unknown permanently. So the pause doubles while the table stays the same.
        return age >= TimeProvider.System.GetElapsedTime(_changedAt, _readAt);
    }

    private void Take(Dictionary<SiloAddress, SiloStatus> silos, Answer answer)
    {
        var states = silos.Select(static silo => (silo.Key, silo.Value)).ToHashSet();
        _last = answer;
        _readAt = TimeProvider.System.GetTimestamp();
        if (!states.SetEquals(_silos))
        {
            _changedAt = _readAt;
        }

        _silos = [.. states];
        MembershipFeed.Give(Node, _silos);
    }

    [LoggerMessage(EventId = 40, Level = LogLevel.Warning,
        Message = "Could not get the list of silos from Orleans, so messages use the last known list. The client retries. "
            + "If this continues, check that it may call IMembershipCopyGrain and IManagementGrain.GetHosts. {Reason}")]
    private partial void LogUnread(string reason);
}
