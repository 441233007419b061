using Gossip.Runtime;

namespace Gossip.Silos;

/// <summary>Translates between the state that a silo announces and its signals on the wire: <see cref="SiloMetadata"/>, system metadata and a notice.</summary>
internal sealed class ServingAnnouncer(INodeContext node, SiloNoticeBroadcaster notices)
{
    /// <summary>The system metadata entry that repeats the notice of serving. It reaches a client that was changing its contact just then.</summary>
    private const string ServesKey = "serves";

    /// <summary>Gets the state that a member has announced, or null if it has no silo. An Orleans client that is a member announces its states too.</summary>
    /// <param name="member">The member as gossip sees it.</param>
    /// <param name="notice">The member's latest notice to this node, if any.</param>
    public static SiloState? Read(ClusterMember member, SiloNotice? notice)
    {
        var isSilo = notice is not null || SiloMetadata.IsPaused(member) || SiloMetadata.AddressOf(member) is not null;
        if (!isSilo)
        {
            return null;
        }

        if (notice is { IsStopping: true } || SiloMetadata.IsStopping(member) || member.State == MemberState.Left)
        {
            return SiloState.Stopping;
        }

        if (notice is not null || member.SystemMetadata.ContainsKey(ServesKey))
        {
            return SiloState.Serving;
        }

        return SiloMetadata.IsStarting(member) ? SiloState.Starting : SiloState.Serving;
    }

    public async Task AnnounceServingAsync(CancellationToken cancellationToken)
    {
        await node.AnnounceAsync(ServesKey, true, cancellationToken).ConfigureAwait(false);
        await notices.GiveAsync(isStopping: false, cancellationToken).ConfigureAwait(false);
    }

    public Task AnnounceStoppingAsync(CancellationToken cancellationToken) => notices.GiveAsync(isStopping: true, cancellationToken);
}
