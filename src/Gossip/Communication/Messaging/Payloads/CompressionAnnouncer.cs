using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Announces by gossip which compressors this node has besides Brotli, which every node supports. It does so once per generation of the node.
/// </summary>
internal sealed class CompressionAnnouncer(INodeContext host, PayloadCompression compression)
{
    private readonly Lock _gate = new();
    private NodeInstance _announced;

    /// <summary>Handles a change of the cluster view. Joining and rejoining also change the view, so both trigger the announcement.</summary>
    public void OnViewChanged(ClusterView view)
    {
        if (compression.AnnouncedIds.IsEmpty || !host.SpreadsMetadata || view.Local.State is not (MemberState.Alive or MemberState.Joining))
        {
            return;
        }

        lock (_gate)
        {
            if (_announced == view.Local.Instance)
            {
                return;
            }

            _announced = view.Local.Instance;
        }

        _ = AnnounceAsync();
    }

    private async Task AnnounceAsync()
    {
        try
        {
            await host.AnnounceAsync(PayloadCompression.MetadataKey, (byte[])[.. compression.AnnouncedIds], CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            host.Logger.CompressionUntold(e); // without the announcement, other nodes use Brotli or no compression
            lock (_gate)
            {
                _announced = default; // retry on the next view change
            }
        }
    }
}
