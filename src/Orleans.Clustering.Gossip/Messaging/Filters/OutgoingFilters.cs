using System.Runtime.ExceptionServices;
using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs sends inside the application's outgoing grain call filters, and tells the receivers' filters which grain has sent them.</summary>
internal sealed class OutgoingFilters(CallFilters incoming, IServiceProvider services)
{
    private volatile FilterPresence? _presence;

    public bool Exist => Filters.Length > 0;

    /// <summary>Whether a send on this thread must name its grain. That costs a header, so it is done only where a filter may ask.</summary>
    public bool NamesSender => MayReachFilter && Contexts.GrainContext?.GrainId.IsClient() == false;

    // All of these are resolved late, because a filter may inject the node.
    private IOutgoingGrainCallFilter[] Filters => field ??= [.. services.GetServices<IOutgoingGrainCallFilter>().Where(CallFilters.IsOfApplication)];

    private IGrainContextAccessor Contexts => field ??= services.GetRequiredService<IGrainContextAccessor>();

    private MessageGateContext Gate => field ??= services.GetRequiredService<MessageGateContext>();

    private GossipNode Node => field ??= services.GetRequiredService<GossipNode>();

    private bool MayReachFilter
    {
        get
        {
            var view = Node.View;
            if (_presence is not { } presence || presence.View != view)
            {
                _presence = presence = new(view, incoming.Exist || view.Present.Any(MayHaveFilters));
            }

            return presence.HasFilters;
        }
    }

    public void EnterSender() => SendingGrain.Enter(Contexts.GrainContext?.GrainId);

    public async ValueTask<object?> RunAsync(FilteredSend send)
    {
        var call = new OutgoingCall(Gate, Filters, send, Contexts.GrainContext);
        await call.Invoke().ConfigureAwait(false);
        if (call.Response!.Exception is { } error)
        {
            ExceptionDispatchInfo.Throw(error);
        }

        return call.Result;
    }

    /// <summary>A silo says so when it opens its handlers, and messages wait for that.</summary>
    private static bool MayHaveFilters(global::Gossip.ClusterMember member) =>
        member.Metadata.ContainsKey(SiloMetadata.FiltersKey) || SiloMetadata.IsPaused(member) || MessageHostLink.LacksMetadata(member);

    private sealed record FilterPresence(ClusterView View, bool HasFilters);
}
