using Gossip.Primitives;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Logs warnings about options that are valid but probably unintended.</summary>
internal static class OptionWarnings
{
    public static void Log(GossipOptions options, NodeEndpoint advertised, ILogger logger)
    {
        if (!options.HasDatagrams && !options.TcpOnly)
        {
            GossipLog.NoDatagrams(logger);
        }

        if (options is { BindAddress: null, AdvertiseAddress: not null, Client: false, WebOnly: false } && !advertised.IsLoopback)
        {
            GossipLog.ListensOnLoopback(logger, advertised.ToString(), advertised.Port);
        }

        foreach (var tag in options.Tags.Where(static tag => tag.Contains(',', StringComparison.Ordinal)))
        {
            GossipLog.TagWithComma(logger, tag); // probably meant as several tags, but a tag that is set in code is not split at commas
        }

        foreach (var (option, text) in GetTextOptions(options))
        {
            if (TextValue.FindVariable(text) is { } variable)
            {
                GossipLog.VariableKept(logger, option, UntrustedText.Clean(text, UntrustedText.MaxQuoted), variable);
            }

            // A value that only begins with '#' is more often a colour or a channel.
            if (TextValue.HasComment(text?.TrimStart('#')))
            {
                GossipLog.CommentKept(logger, option, UntrustedText.Clean(text, UntrustedText.MaxQuoted));
            }
        }
    }

    /// <summary>Gets the free-text options. Validation does not refuse an unexpanded variable or a comment in them, so they need a warning.</summary>
    private static IEnumerable<(string Option, string? Text)> GetTextOptions(GossipOptions options) =>
    [
        (nameof(options.ClusterName), options.ClusterName),
        (nameof(options.ServiceId), options.ServiceId),
        (nameof(options.ApplicationName), options.ApplicationName),
        (nameof(options.ApplicationVersion), options.ApplicationVersion),
        (nameof(options.NodeId), options.NodeId),
        ($"{nameof(options.Tls)}.{nameof(options.Tls.PeerName)}", options.Tls?.PeerName),
        ($"{nameof(options.Table)}.{nameof(TableOptions.DataDirectory)}", options.Table?.DataDirectory),
        (nameof(options.SeedsFile), options.SeedsFile),
        ($"{nameof(options.Table)}.{nameof(TableOptions.Zone)}", options.Table?.Zone),
        .. options.Tags.Select(static tag => (nameof(options.Tags), (string?)tag)),
        .. options.Metadata.Select(static entry => ($"{nameof(options.Metadata)}:{entry.Key}", (string?)entry.Value)),
    ];
}
