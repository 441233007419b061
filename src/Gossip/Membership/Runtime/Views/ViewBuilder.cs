using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip.Runtime;

/// <summary>Converts the membership engine's member table to the immutable views that users see. Unchanged members keep their snapshot.</summary>
internal static class ViewBuilder
{
    /// <summary>The key under which a node gossips its application version, among the library's internal values.</summary>
    public const string ApplicationVersionKey = "app-version";

    /// <summary>The key under which a node gossips its name, among the library's internal values.</summary>
    public const string NameKey = "name";

    /// <summary>The length at which a received name is cut. It is the length of the longest name that a node can be given.</summary>
    private const int MaxNameLength = 128;

    public static ClusterView Build(MemberTable table, long version)
    {
        var members = ImmutableArray.CreateBuilder<ClusterMember>(table.Count);
        foreach (var member in table.All)
        {
            if ((member.Traits & MemberTraits.Forgotten) == MemberTraits.None)
            {
                members.Add(Snapshot(member));
            }
        }

        members.Sort(static (a, b) => a.Id.CompareTo(b.Id));
        return new ClusterView(version, Snapshot(table.Local), members.DrainToImmutable());
    }

    public static ClusterMember Snapshot(Member member) => member.Snapshot ??= new ClusterMember
    {
        Instance = member.Instance,
        Address = member.Endpoint.SocketPart.ToIPEndPoint(),
        Web = member.Endpoint.Web,
        State = member.State,
        SilentSince = member.SilentSince,
        IsSuspectedByContact = member.IsSuspectedByContact,
        Refuses = member.Refuses,
        IsUnlisted = member.IsUnlisted,
        IsLivenessConnectionClosed = member.LivenessConnectionClosedAt is not null,
        WasLivenessConnectionDirect = member.WasLivenessConnectionDirect,
        Incarnation = member.Incarnation,
        TcpOnly = member.StreamOnly,
        IsUdpBlocked = member.IsUdpBlocked,
        IsLocal = member.Slot == MemberTable.LocalSlot,
        IsTooOld = JoinCompatibility.IsTooOld(member.Features, NodeFeatures.All),
        IsBefore015 = !member.Features.HasFlag(NodeFeatures.Release015),
        Tags = member.Metadata.Tags,
        Metadata = member.Metadata.User,
        SystemMetadata = member.Metadata.System,
        ApplicationVersion = member.Metadata.TryGet(MetadataKind.System, ApplicationVersionKey, out var version) ? version.ToString() ?? "" : "",
        OwnName = member.Metadata.TryGet(MetadataKind.System, NameKey, out var name) && name.TryGet(out string? text) && !string.IsNullOrWhiteSpace(text)
            ? UntrustedText.Clean(text, MaxNameLength).Trim()
            : null,
        AwaitsMetadata = member.AnnouncedMetadataVersion != 0 && member.Metadata.Version == 0,
        LacksMetadata = member.Metadata.Version < member.AnnouncedMetadataVersion,
    };
}
