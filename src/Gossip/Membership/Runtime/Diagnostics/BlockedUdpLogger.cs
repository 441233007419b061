using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Explains that UDP is blocked. It logs once when the first path is blocked, and once when the last one works again.</summary>
internal sealed class BlockedUdpLogger(ILogger logger)
{
    private bool _isReported;

    /// <summary>Gets the text for the log and the health check, or null if UDP is blocked for no present member.</summary>
    public static string? Describe(ClusterView view)
    {
        const string Remedy = "Gossip and best-effort messages use connections until UDP works again. "
            + "Open the port for UDP in both directions, or set TcpOnly if this is intended.";
        if (view.Local.TcpOnly)
        {
            // Without a block, the node's own options rule out UDP.
            return view.Local.IsUdpBlocked ? $"UDP is blocked for this node at {view.Local.Address}: members answer only on connections. {Remedy}" : null;
        }

        ClusterMember? first = null;
        var count = 0;
        foreach (var member in view.Members)
        {
            if (member is { IsUdpBlocked: true, IsPresent: true })
            {
                first ??= member;
                count++;
            }
        }

        var others = count > 1 ? string.Create(CultureInfo.InvariantCulture, $" Other affected members: {count - 1}.") : "";
        return first is null ? null : $"UDP is blocked for member {first.Instance} at {first.Address}: it answers only on connections.{others} {Remedy}";
    }

    public void OnViewChanged(ClusterView view)
    {
        var text = Describe(view);
        if (text is not null && !_isReported)
        {
            GossipLog.UdpBlocked(logger, text);
        }
        else if (text is null && _isReported)
        {
            GossipLog.UdpWorks(logger);
        }

        _isReported = text is not null;
    }
}
