using Gossip.Primitives;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Logs where the key that encrypts comes from. A second host in a process inherits the keys of the first from the environment.</summary>
internal static partial class KeySourceLogger
{
    public static readonly string[] Sections = ["Gossip:EncryptionKeys", "Orleans:Clustering:EncryptionKeys"];

    public static void Log(GossipNode node, IConfiguration? configuration)
    {
        if (node.Options.EncryptionKeys is [var first, ..] keys)
        {
            var source = Describe(first, keys.Count, configuration);
            LogSource(node.Logger, node.Keys.Primary, keys.Count, source);
        }
    }

    private static string Describe(string key, int count, IConfiguration? configuration)
    {
        var section = Array.Find(
            Sections,
            path => configuration is not null && TextValue.SplitList(configuration.GetSection(path), commasOnly: true).Contains(key, StringComparer.Ordinal));
        if (section is null)
        {
            return "code";
        }

        var order = count > 1 ? ". Configured keys come before the keys that code adds" : "";
        return $"{section} in the host's configuration{order}";
    }

    [LoggerMessage(55, LogLevel.Information, "This node encrypts with key {Key}, the first of {Count} in EncryptionKeys. It comes from {Source}.")]
    private static partial void LogSource(ILogger logger, string? key, int count, string source);
}
