using System.Globalization;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The usage of the lock store. Each voter announces it by gossip, because other nodes do not hold the state.</summary>
/// <remarks>Field 5 is reserved.</remarks>
/// <param name="Version">The version of the state.</param>
/// <param name="IsLarge">Whether the store is large.</param>
/// <param name="Sizes">The sizes of the shares.</param>
[WireMessage]
internal sealed partial record UsageAnnouncement([Field(1)] long Version, [Field(2)] bool IsLarge, [Field(3)] ShareSizes Sizes)
{
    public const string MetadataKey = "coordination.usage";

    /// <summary>Sizes are announced as multiples of this number, so that most writes cause no gossip.</summary>
    public const int Step = 16 * 1024;

    /// <summary>For the same reason, the time of the oldest event is announced as a multiple of this many microseconds.</summary>
    private const long TimeStep = 5_000_000;

    /// <inheritdoc cref="CoordinationState.BacklogLimit"/>
    [Field(6, Max = CoordinationLimits.MaxBacklogBytes)]
    public int BacklogLimit { get; init; }

    /// <inheritdoc cref="QueueRules.FindOldest"/>
    [Field(7, Max = CoordinationLimits.MaxNumber)]
    public long OldestEvent { get; init; }

    public static UsageAnnouncement Of(CoordinationState state) => new(state.Version, state.IsLarge, state.Shares)
    {
        BacklogLimit = state.BacklogLimit,
        OldestEvent = QueueRules.FindOldest(state.Store),
    };

    /// <summary>Reads the announcements of the other members that are present.</summary>
    public static IEnumerable<UsageAnnouncement> ReadAll(ClusterView view) => view.Members.Select(ReadFrom).OfType<UsageAnnouncement>();

    public byte[] Encode() => WireEncoding.Encode(this, Write);

    public UsageAnnouncement RoundUp() => this with
    {
        Sizes = Enum.GetValues<ShareKind>().Aggregate(Sizes, static (sizes, share) => sizes.Add(share, (Step - (sizes.SizeOf(share) % Step)) % Step)),
        OldestEvent = OldestEvent - (OldestEvent % TimeStep),
    };

    /// <summary>Describes the usage. A small store is judged by the large limits.</summary>
    public StoreUsage ToUsage()
    {
        var shares = Enum.GetValues<ShareKind>()
            .Where(kind => kind != ShareKind.Events || BacklogLimit > 0)
            .Select(kind => (Kind: kind, Share: Describe(kind)))
            .ToList();
        var warnings = shares.Where(static item => item.Share.IsNearlyFull).Select(static item => string.Create(
            CultureInfo.InvariantCulture,
            $"The store's share '{item.Share.Name}' is {item.Share.Percent} % full: {item.Share.Size} of {item.Share.Limit} bytes. {item.Kind.Remedy()}"));
        return new StoreUsage
        {
            Shares = [.. shares.Select(static item => item.Share)],
            IsLarge = IsLarge,
            Warning = string.Join(' ', warnings),
        };
    }

    private static UsageAnnouncement? ReadFrom(ClusterMember member)
    {
        if (member.IsLocal || !member.IsPresent || !member.SystemMetadata.TryGetValue(MetadataKey, out MetadataValue value))
        {
            return null;
        }

        return value.TryGet(out byte[]? bytes) && TryRead(bytes, out var notice) ? notice : null;
    }

    private StoreShare Describe(ShareKind kind)
    {
        if (kind != ShareKind.Events)
        {
            return new StoreShare(kind.Name(), Sizes.SizeOf(kind), Sizes.LimitOf(kind));
        }

        var oldest = HybridTimestamp.Epoch + TimeSpan.FromMicroseconds(Math.Min(OldestEvent, (long)HybridTimestamp.ToMicros(DateTimeOffset.MaxValue)));
        return new StoreShare(kind.Name(), Sizes.Events, BacklogLimit) { Oldest = OldestEvent == 0 ? null : oldest };
    }
}
