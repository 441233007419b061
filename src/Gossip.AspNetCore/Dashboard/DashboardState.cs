using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Serialization;
using Gossip.Operations;
using Gossip.Silos;

namespace Gossip.AspNetCore;

/// <summary>A snapshot of everything that the dashboard shows.</summary>
/// <param name="Time">The time in milliseconds since 1970.</param>
/// <param name="State">The state of the node that serves the page.</param>
/// <param name="AllowsChanges">Whether viewers may permanently remove dead members.</param>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="Events">The recent events, the latest first.</param>
internal sealed record DashboardState(long Time, string State, bool AllowsChanges, string Cluster, ImmutableArray<DashboardEvent> Events)
{
    public ImmutableArray<MemberViewModel> Members { get; init; } = [];

    /// <summary>The status of the table and of the lock store, or null if the node has no table.</summary>
    public TableViewModel? Table { get; init; }

    /// <summary>The locks and leaderships that are held. Empty unless <see cref="AreLocksKnown"/>.</summary>
    public ImmutableArray<LockViewModel> Locks { get; init; } = [];

    public bool AreLocksKnown { get; init; }

    public ImmutableArray<SiloViewModel> Silos { get; init; } = [];

    /// <summary>Whether <see cref="Silos"/> are current. If the table cannot be read, they are those of the last read.</summary>
    public bool AreSilosCurrent { get; init; }

    /// <summary>Whether <see cref="Silos"/> come from the members, as beside another clustering provider.</summary>
    public bool AreSilosOfGossip { get; init; }

    public ImmutableArray<SubscriptionViewModel> Topics { get; init; } = [];

    public bool HasMoreTopics { get; init; }

    /// <summary>Null if no silo has a stream provider.</summary>
    public DashboardStreams? Streams { get; init; }
}

/// <summary>A change of a member, or a warning of the node.</summary>
/// <param name="Time">The time in milliseconds since 1970.</param>
/// <param name="Kind">The member's new state, or <c>Started</c>, <c>Removed</c> or <c>Warning</c>.</param>
/// <param name="Member">The name of the member. Null for a warning.</param>
/// <param name="Text">What happened.</param>
internal sealed record DashboardEvent(long Time, string Kind, string? Member, string Text)
{
    /// <summary>Stays the same when a warning is repeated, so that the page keeps it open.</summary>
    public string Id { get; init; } = "";
}

/// <summary>An observation about a member. The page shows its time in the viewer's zone.</summary>
internal sealed record DashboardReason(long Time, string Text);

/// <summary>The Orleans streams whose events have waited for some seconds, the oldest first.</summary>
/// <param name="Stuck">The first of them.</param>
/// <param name="HasMore">Whether there may be others.</param>
/// <param name="Failures">A sentence for each silo that has not answered.</param>
internal sealed record DashboardStreams(ImmutableArray<StreamViewModel> Stuck, bool HasMore, string[] Failures)
{
    public const int MaxListed = 50;

    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(5);

    public static DashboardStreams Of(BacklogReply reply, DateTimeOffset now)
    {
        var stuck = reply.Streams.Where(row => now - row.Since >= StuckAfter).Select(static row => new StreamViewModel(
            DashboardJson.Shorten($"{row.Provider}/{row.Namespace}/{row.Stream}", DashboardJson.MaxMessageLength),
            row.Subscriber is null ? null : DashboardJson.Shorten(row.Subscriber, DashboardJson.MaxValueLength),
            row.Events,
            row.Since.ToUnixTimeMilliseconds(),
            row.Error)).ToImmutableArray();
        return new(stuck, HasMore: stuck.Length == MaxListed, reply.Failures);
    }
}

internal sealed record StreamViewModel(string Name, string? Subscriber, long Events, long Since, string? Error);

/// <summary>A member, with the activity that it reported.</summary>
internal sealed record MemberViewModel(
    string Id,
    string Name,
    string Address,
    string State,
    bool IsLocal,
    string Version,
    IEnumerable<string> Tags,
    IEnumerable<DashboardReason> Why,
    NodeActivity? Activity,
    double? RoundTrip,
    string? Probed,
    ImmutableArray<KeyValuePair<string, string>> Metadata,
    int MetadataCount)
{
    /// <summary>The most keys of one member. Every update repeats the metadata of all members.</summary>
    public const int MaxMetadata = 32;

    /// <summary>Whether its port refuses connections, or its connections were closed. A lost machine would only be silent.</summary>
    public bool HasEnded { get; init; }

    public static MemberViewModel Of(ClusterMember member, NodeActivity? activity, DashboardReason[] reasons) => new(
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
        activity?.Probed is { } probed ? DashboardJson.FormatId(probed) : null,
        [.. member.Metadata.OrderBy(static entry => entry.Key, StringComparer.Ordinal).Take(MaxMetadata)
            .Select(static entry => KeyValuePair.Create(entry.Key, DashboardJson.Shorten(entry.Value.ToString(), DashboardJson.MaxValueLength)))],
        member.Metadata.Count)
    {
        HasEnded = member.State == MemberState.Dead && (member.Refuses || member.IsLivenessConnectionClosed),
    };
}

/// <summary>The status of a register: the table, or the lock store in the table's <see cref="Coordination"/>.</summary>
internal sealed record TableViewModel(
    bool HasQuorum, long? Version, string Diagnosis, ImmutableArray<VoterViewModel> Voters, StoreUsage? Store, bool IsFounded, TableViewModel? Coordination)
{
    public static TableViewModel Of(TableStatus status) => new(
        status.HasQuorum, status.KnownVersion, status.Diagnosis,
        [.. status.Voters.Select(voter =>
            new VoterViewModel(
                DashboardJson.FormatId(voter.Node), voter.Node.DisplayName, voter.Address?.ToString(), voter.State.ToString(), voter.IsDurable)
            {
                SecondsBehind = (long)voter.BehindFor.TotalSeconds,
            })],
        status.StoreUsage,
        status.IsFounded,
        status.Coordination is { } locks ? Of(locks with { StoreUsage = null }) : null);
}

internal sealed record VoterViewModel(string Id, string Name, string? Address, string State, bool? IsDurable)
{
    public long SecondsBehind { get; init; }
}

internal sealed record LockViewModel(string Name, string Id, string Holder, string Address, long Token, bool IsShared)
{
    public static LockViewModel Of(LockHolder held) =>
        new(held.Name, DashboardJson.FormatId(held.Node.Id), held.Node.Id.DisplayName, held.Address, held.Token, held.IsShared);
}

/// <summary>An Orleans silo. Its address has no generation, and a silo whose row is unreadable has an empty name.</summary>
internal sealed record SiloViewModel(string Name, string Status, string Address, string? Cordon, string? Silence = null)
{
    public static ImmutableArray<SiloViewModel> List(IReadOnlyCollection<SiloEntry> silos) =>
    [
        .. SiloGenerations.MarkEnded(silos).Select(static silo => new SiloViewModel(
            DashboardJson.Shorten(silo.Node ?? silo.Name ?? "", DashboardJson.MaxValueLength),
            silo.Status,
            DashboardJson.Shorten(SiloMembers.EndpointOf(silo.Address), DashboardJson.MaxValueLength),
            CordonOf(silo),
            silo.Silence)),
    ];

    private static string? CordonOf(SiloEntry silo) => silo switch
    {
        { Cordon: { } cordon } => DashboardJson.Shorten(cordon, DashboardJson.MaxValueLength),
        { IsCordonUnknown: true } => "cordon unknown",
        _ => null,
    };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DashboardState))]
internal sealed partial class DashboardJson : JsonSerializerContext
{
    /// <summary>The most characters of a value of metadata or a silo's name: about two lines of the page.</summary>
    public const int MaxValueLength = 120;

    /// <summary>The most characters of a warning, which ends with its remedy.</summary>
    public const int MaxMessageLength = 1000;

    public static string FormatId(NodeId id) => id.ToString(null, CultureInfo.InvariantCulture);

    public static string Shorten(string text, int length)
    {
        if (text.Length <= length)
        {
            return text;
        }

        var end = char.IsHighSurrogate(text[length - 1]) ? length - 1 : length;
        return text[..end] + "…";
    }
}
