using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Serialization;

namespace Gossip.AspNetCore;

/// <summary>A snapshot of everything that the dashboard shows.</summary>
/// <param name="Time">The time in milliseconds since 1970.</param>
/// <param name="State">The state of the node that serves the page.</param>
/// <param name="AllowsChanges">Whether viewers may permanently remove dead members.</param>
/// <param name="Members">The members.</param>
/// <param name="Table">The status of the cluster's table, or null if the node has no table.</param>
/// <param name="Locks">The locks and leaderships that are held.</param>
internal sealed record DashboardState(
    long Time, string State, bool AllowsChanges, ImmutableArray<DashboardMember> Members, DashboardTable? Table, ImmutableArray<DashboardLock> Locks);

/// <summary>A member, with the activity that it reported.</summary>
internal sealed record DashboardMember(
    string Id,
    string Name,
    string Address,
    string State,
    bool IsLocal,
    string Version,
    IEnumerable<string> Tags,
    IEnumerable<string> Why,
    NodeActivity? Activity,
    double? RoundTrip,
    string? Probed)
{
    public static DashboardMember Of(ClusterMember member, NodeActivity? activity, string[] reasons) => new(
        DashboardJson.FormatId(member.Id),
        member.Id.DisplayName,
        member.WebAddress is null ? member.Address.ToString() : member.WebAddress.ToString(),
        member.State.ToString(),
        member.IsLocal,
        member.ApplicationVersion,
        member.Tags,
        reasons,
        activity is null ? null : activity with { Probed = null, RoundTrip = null },
        activity?.RoundTrip?.TotalMilliseconds,
        activity?.Probed is { } probed ? DashboardJson.FormatId(probed) : null);
}

internal sealed record DashboardTable(bool HasQuorum, long? Version, string Diagnosis, ImmutableArray<DashboardVoter> Voters, StoreUsage? Store)
{
    public static DashboardTable Of(TableStatus status) => new(
        status.HasQuorum, status.KnownVersion, status.Diagnosis,
        [.. status.Voters.Select(voter =>
            new DashboardVoter(
                DashboardJson.FormatId(voter.Node), voter.Node.DisplayName, voter.Address?.ToString(), voter.State.ToString(), voter.IsDurable))],
        status.StoreUsage);
}

internal sealed record DashboardVoter(string Id, string Name, string? Address, string State, bool? IsDurable);

internal sealed record DashboardLock(string Name, string Id, string Holder, string Address, long Token, bool IsShared);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DashboardState))]
internal sealed partial class DashboardJson : JsonSerializerContext
{
    public static string FormatId(NodeId id) => id.ToString(null, CultureInfo.InvariantCulture);
}
