namespace Gossip.Messaging;

/// <summary>The slots that one handler has for one number of hops, and the messages that wait for them.</summary>
internal sealed class SlotGroup
{
    /// <summary>The <see cref="Hops"/> of the group that has no limit of its own. See <see cref="HandlerEntry.IsLimitedByClient"/>.</summary>
    public const int Unlimited = -1;

    /// <inheritdoc cref="Arrival.Hops"/>
    public int Hops { get; set; }

    public int Running { get; set; }

    public WaitingMessages Waiting { get; } = new();

    /// <summary>Whether <see cref="ReadyMessages"/> lists it among the groups that may begin a message.</summary>
    public bool IsListed { get; set; }

    public bool MayBegin(int limit) => Waiting.Count > 0 && (Running < limit || Hops == Unlimited);
}
