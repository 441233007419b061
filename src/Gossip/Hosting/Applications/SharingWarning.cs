using Gossip.Primitives;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Warns once for each part that this application shares with another, because neither has a name.</summary>
internal sealed partial class SharingWarning(GossipNode node, IEnumerable<GossipApplicationPart> parts) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken) =>
        await Task.WhenAll(parts.DistinctBy(static part => part.Name, StringComparer.Ordinal).Select(part => WatchAsync(part, stoppingToken)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the host or the node has stopped

    private async Task WatchAsync(GossipApplicationPart part, CancellationToken cancellationToken)
    {
        if (!node.Options.Metadata.TryGetValue(part.MetadataKey, out var own))
        {
            return;
        }

        await foreach (var view in node.Context.Views.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            foreach (var member in view.Present)
            {
                if (member.Metadata.TryGetValue(part.MetadataKey, out MetadataValue value) && value.TryGet<string>(out var other) && other != own)
                {
                    Shared(node.Logger, own, part.Name, UntrustedText.Clean(other, UntrustedText.MaxQuoted), member.Name);
                    return;
                }
            }
        }
    }

    [LoggerMessage(112, LogLevel.Warning,
        "The application '{Application}' shares its {Part} with '{Other}' on {Member}, because neither has a name. "
        + "Give each its own Gossip:ApplicationName, or both the same if they are meant to share.")]
    private static partial void Shared(ILogger logger, string application, string part, string other, string member);
}
