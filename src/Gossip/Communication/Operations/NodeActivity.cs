using System.Text.Json.Serialization;
using Gossip.Wire;

namespace Gossip;

/// <summary>A snapshot of a node's activity; see <see cref="GossipNode.GetActivityAsync"/>. Totals count from the start of the node.</summary>
[WireMessage]
public sealed partial record NodeActivity
{
    /// <summary>The total number of messages and requests that the node sent, counted once per target.</summary>
    [Field(1)]
    public long MessagesSent { get; init; }

    /// <summary>The total number of messages and requests that the node received.</summary>
    [Field(2)]
    public long MessagesReceived { get; init; }

    /// <summary>The total number of handler calls that threw an exception.</summary>
    [Field(3)]
    public long HandlerErrors { get; init; }

    /// <summary>The number of received messages that are waiting for their handler.</summary>
    [Field(4)]
    public int MessagesWaiting { get; init; }

    /// <summary>The number of handlers that are running.</summary>
    [Field(5)]
    public int HandlersRunning { get; init; }

    /// <summary>The local health score, from 0 (healthy) to 8. See <see cref="GossipNode.GetHealthScoreAsync"/>.</summary>
    [Field(6)]
    public int HealthScore { get; init; }

    /// <summary>The member that the node probed last, or null.</summary>
    public NodeId? Probed { get; init; }

    /// <summary>The round-trip time of the latest probe, or null if the probed member did not answer.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>The time of the snapshot by the node's clock, or null if the node's library version does not report it.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The node's <see cref="GossipOptions.Profile"/>, or null if the node's library version does not report it.</summary>
    public GossipProfile? Profile { get; init; }

    /// <summary>How long a flush to the node's data directory has taken, if one took a second or more within the last 20 s. Otherwise null.</summary>
    public TimeSpan? SlowFlush { get; init; }

    /// <summary>Whether <see cref="SlowFlush"/> has ended, and was the only slow one. A pause of the node's process looks the same.</summary>
    [Field(12)]
    public bool IsSlowFlushSingle { get; init; }

    /// <summary>Whether the node has a data directory and may create a table. It then takes an unmounted volume for a new cluster.</summary>
    [Field(13)]
    public bool TrustsEmptyDirectories { get; init; }

    /// <summary>Whether the node may vote, has no table, and waits for <c>gossip table init</c>.</summary>
    [Field(15)]
    public bool AwaitsTable { get; init; }

    /// <summary>Whether the node knows a table or a lock store, or has the damaged files of one.</summary>
    [Field(16)]
    public bool KnowsTable { get; init; }

    /// <summary>
    /// A hash of the active silos and their tags, as the node knows them. It is 0 while its host is starting, or Orleans and gossip disagree there,
    /// and null before 0.11. Orleans.Gossip.Testcontainers compares it between nodes.
    /// </summary>
    [JsonIgnore]
    public ulong? SiloDigest { get; internal init; }

    /// <summary>One more than the digest, because an absent field reads as 0.</summary>
    [Field(17)]
    private ulong SiloDigestNumber { get => SiloDigest + 1 ?? 0; init => SiloDigest = value == 0 ? null : value - 1; }

    [Field(7, IsOptional = true)]
    private NodeId ProbedId { get => Probed ?? default; init => Probed = value.IsNone ? null : value; }

    [Field(8)]
    private ulong RoundTripTicks { get => (ulong)(RoundTrip?.Ticks ?? 0); init => RoundTrip = value is > 0 and <= long.MaxValue ? new((long)value) : null; }

    [Field(9)]
    private ulong UtcTicks
    {
        get => (ulong)(Time?.UtcTicks ?? 0);
        init => Time = value > 0 && value <= (ulong)DateTime.MaxValue.Ticks ? new DateTimeOffset((long)value, TimeSpan.Zero) : null;
    }

    /// <summary>One more than the profile's number, because an absent field reads as 0.</summary>
    [Field(10)]
    private int ProfileNumber { get => (int?)Profile + 1 ?? 0; init => Profile = (GossipProfile)(value - 1) is var read && Enum.IsDefined(read) ? read : null; }

    [Field(11)]
    private ulong SlowFlushTicks { get => (ulong)(SlowFlush?.Ticks ?? 0); init => SlowFlush = value is > 0 and <= long.MaxValue ? new((long)value) : null; }

    internal byte[] Encode() => WireEncoding.Encode(this, Write);

    /// <summary>Reads a reply from untrusted bytes. Returns null when they are malformed.</summary>
    internal static NodeActivity? Read(ReadOnlySpan<byte> source) => TryRead(source, out var activity) ? activity : null;
}
