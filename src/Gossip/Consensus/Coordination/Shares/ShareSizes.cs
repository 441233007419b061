using Gossip.Wire;
using static Gossip.Coordination.CoordinationLimits;

namespace Gossip.Coordination;

/// <summary>The size of each share in bytes, and the limits that follow from them in a large store.</summary>
/// <remarks>
/// Each share of entries has a reserve, which no other share can take. The rest of <see cref="LargeStoreBytes"/> is common to all except the cache. The
/// reserves leave 57 MiB for reminders and grain state together, which 250 000 reminders and 50 000 streams need. Locks and events have their own limits.
/// </remarks>
[WireMessage]
internal readonly partial record struct ShareSizes(
    [Field(1, Max = 2 * LargeStoreBytes)] int Application = 0,
    [Field(2, Max = 2 * LargeStoreBytes)] int Reminders = 0,
    [Field(3, Max = 2 * LargeStoreBytes)] int Leases = 0,
    [Field(4, Max = 2 * LargeStoreBytes)] int GrainState = 0,
    [Field(5, Max = 2 * LargeStoreBytes)] int Cache = 0,
    [Field(6, Max = 2 * LargeStoreBytes)] int Locks = 0,
    [Field(7, Max = 2 * MaxBacklogBytes)] int Events = 0)
{
    /// <summary>The size of the cache. It exceeds the largest transaction, so no write evicts its own entries.</summary>
    public const int CacheBytes = 4 * MiB;

    private const int MiB = 1024 * 1024;

    /// <summary>The size of all entries.</summary>
    public int Entries => Application + Reminders + Leases + GrainState + Cache + Events;

    private static ReadOnlySpan<ShareKind> Growing => [ShareKind.Application, ShareKind.Reminders, ShareKind.Leases, ShareKind.GrainState];

    public static int ReserveOf(ShareKind share) => share switch
    {
        ShareKind.Application => 2 * MiB,
        ShareKind.Reminders or ShareKind.GrainState => 4 * MiB,
        ShareKind.Leases => MiB,
        ShareKind.Cache => CacheBytes,
        ShareKind.Events => MaxBacklogBytes,
        _ => MaxBytes,
    };

    public int SizeOf(ShareKind share) => share switch
    {
        ShareKind.Application => Application,
        ShareKind.Reminders => Reminders,
        ShareKind.Leases => Leases,
        ShareKind.GrainState => GrainState,
        ShareKind.Cache => Cache,
        ShareKind.Events => Events,
        _ => Locks,
    };

    /// <summary>Gets the size that a share can reach while the others keep theirs.</summary>
    public int LimitOf(ShareKind share)
    {
        if (share is ShareKind.Cache or ShareKind.Locks or ShareKind.Events)
        {
            return ReserveOf(share);
        }

        var limit = LargeStoreBytes - CacheBytes;
        foreach (var other in Growing)
        {
            if (other != share)
            {
                limit -= Math.Max(SizeOf(other), ReserveOf(other));
            }
        }

        return Math.Max(limit, ReserveOf(share));
    }

    public ShareSizes Add(ShareKind share, int bytes) => share switch
    {
        ShareKind.Application => this with { Application = Application + bytes },
        ShareKind.Reminders => this with { Reminders = Reminders + bytes },
        ShareKind.Leases => this with { Leases = Leases + bytes },
        ShareKind.GrainState => this with { GrainState = GrainState + bytes },
        ShareKind.Cache => this with { Cache = Cache + bytes },
        ShareKind.Events => this with { Events = Events + bytes },
        _ => this with { Locks = Locks + bytes },
    };

    /// <summary>Finds a share that a write has made larger than its limit. The cache is never refused.</summary>
    public ShareResult? FindExcess(in ShareSizes before)
    {
        foreach (var share in Growing)
        {
            if (SizeOf(share) > before.SizeOf(share) && SizeOf(share) > LimitOf(share))
            {
                return new ShareResult(share, SizeOf(share), LimitOf(share));
            }
        }

        return null;
    }
}
