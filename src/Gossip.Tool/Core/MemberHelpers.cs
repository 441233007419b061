namespace Gossip.Tool;

/// <summary>Selects and formats members for output.</summary>
internal static class MemberHelpers
{
    /// <summary>A node of 0.13 does not count. It can ping a client that has just refused it, and so appear in its view.</summary>
    public static bool SeesOthers(GossipNode node) => node.View.Members.Any(static member => !member.IsLocal && !member.IsTooOld);

    /// <summary>Gets the members in a node's view. A client appears in its own view but is not a member, so it is left out.</summary>
    public static IEnumerable<ClusterMember> Members(GossipNode node) => node.View.Members.Where(member => !member.IsLocal || IsMember(node));

    /// <summary>Whether the tool's node is a member rather than a client. A client has no address.</summary>
    public static bool IsMember(GossipNode node) => node.View.Local is var self && (self.Address.Port != 0 || self.WebAddress is not null);

    /// <summary>The address at which others reach a member.</summary>
    public static string Address(ClusterMember member) => member.Address.Port == 0 && member.WebAddress is { } web ? web.ToString() : member.Address.ToString();

    /// <summary>Whether a text is the beginning of an id. Hyphens are ignored, as in a UUID.</summary>
    public static bool StartsWith(NodeId id, string text) =>
        text.Length > 0 && $"{id}".StartsWith(text.Replace("-", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase);

    public static string Tags(ClusterMember member) => string.Join(',', member.Tags);

    public static string Metadata(ClusterMember member) => string.Join(' ', member.Metadata.Select(static pair => $"{pair.Key}={pair.Value}"));
}
