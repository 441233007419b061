using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The body of an <see cref="Paxos.Inquiry"/> to a voter of the lock store.</summary>
/// <param name="Page">The question for a further page. Null if the message announces the sender's watches, and has no reply.</param>
/// <param name="Watched">All that the sender watches. Empty if it wants to be notified of every change.</param>
[WireMessage]
internal readonly partial record struct CoordinationInquiry(
    [Field(1)] StoreQuery? Page, [Field(2, MaxCount = CoordinationInquiry.MaxWatched)] ImmutableArray<WatchedName> Watched)
{
    /// <summary>
    /// The greatest number of names, and the greatest size of the message. A node that watches more announces a <see cref="WatchPrefixSet"/>.
    /// </summary>
    public const int MaxWatched = 256;

    /// <inheritdoc cref="MaxWatched"/>
    public const int MaxBytes = 8 * 1024;

    public byte[] Encode() => WireEncoding.Encode(this, Write);
}

/// <summary>A prefix of keys, or the name of a lock, that a node watches.</summary>
[WireMessage]
internal readonly partial record struct WatchedName([Field(1, MaxBytes = CoordinationLimits.MaxNameBytes + 1)] string Name, [Field(2)] bool IsLock);
