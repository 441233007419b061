namespace Gossip.Messaging;

/// <summary>What keeps a message out of the handler queue.</summary>
internal enum Shortage
{
    None,

    /// <summary><see cref="MessagingOptions.HandlerQueue"/> is reached.</summary>
    Places,

    /// <summary><see cref="MessagingOptions.HandlerBytes"/> is reached.</summary>
    Bytes,
}

/// <summary>
/// Counts what the received messages take, and decides whether one more fits. A message has a place until it starts, and its bytes until it ends. The lock of
/// <see cref="HandlerDispatcher"/> guards all changes. Without that lock, an answer is only a hint.
/// </summary>
internal sealed class HandlerRoom(OverloadRule rule)
{
    /// <summary>About the size of a waiting message's objects.</summary>
    private const int MessageOverhead = 512;

    /// <summary>About the size of its entry in the queue of one handler.</summary>
    private const int CopyOverhead = 128;

    private readonly int _maxQueue = rule.Options.HandlerQueue;
    private readonly long _maxImpatientBytes = rule.Options.HandlerBytes;
    private long _bytes;

    /// <summary>The number of waiting messages. The copies of a message for several handlers count once.</summary>
    public int Places { get; private set; }

    public bool IsHalfFull => Places > _maxQueue / 2;

    /// <param name="handler">The handler against whose share the message counts.</param>
    /// <param name="size">The size of the payload.</param>
    /// <param name="mayWait">See <see cref="Arrival.MayWait"/>.</param>
    public Shortage FindShortage(HandlerEntry handler, int size, bool mayWait)
    {
        var freeBytes = rule.HandlerBytes - Volatile.Read(ref _bytes);
        if (size > freeBytes || handler.Bytes / OverloadRule.ShareFactor > freeBytes)
        {
            return Shortage.Bytes;
        }

        if (mayWait && rule.LetsMessagesWait)
        {
            return Shortage.None;
        }

        if (handler.Bytes + size > _maxImpatientBytes)
        {
            return Shortage.Bytes;
        }

        return HasPlace(handler) ? Shortage.None : Shortage.Places;
    }

    /// <summary>Counts bytes that wait elsewhere, unless they do not fit. A negative number gives them back.</summary>
    public bool TryReserve(int bytes)
    {
        if (bytes > 0 && _bytes + bytes > rule.HandlerBytes)
        {
            return false;
        }

        _bytes += bytes;
        return true;
    }

    public void Take(HandlerEntry account, MessageContext context, int copies)
    {
        var bytes = BytesOf(context, copies);
        _bytes += bytes;
        account.Bytes += bytes;
        Places++;
        account.Waiting++;
    }

    public void ReleasePlace(in InboundMessage message)
    {
        if (message.Shared is not { } shared || --shared.Unstarted == 0)
        {
            Places--;
            AccountOf(message).Waiting--;
        }
    }

    public void ReleaseAllPlaces() => Places = 0;

    public void ReleaseBytes(in InboundMessage message)
    {
        if (message.Shared is not { } shared || --shared.Unfinished == 0)
        {
            var bytes = BytesOf(message.Context, message.Shared?.Copies ?? 1);
            _bytes -= bytes;
            AccountOf(message).Bytes -= bytes;
        }
    }

    private static HandlerEntry AccountOf(in InboundMessage message) => message.Shared?.Account ?? message.Handler;

    /// <summary>Where no number limits the queue, even an empty message must take bytes.</summary>
    private long BytesOf(MessageContext context, int copies) => rule.LetsMessagesWait
        ? (long)context.BytesWithHeaders + MessageOverhead + (copies * CopyOverhead)
        : context.HeldBytes;

    private bool HasPlace(HandlerEntry handler)
    {
        if (rule.LetsMessagesWait)
        {
            return handler.Waiting < _maxQueue;
        }

        // All handlers share a queue that is a seventh larger, so that the share of one is HandlerQueue.
        var freePlaces = (long)_maxQueue + (_maxQueue / OverloadRule.ShareFactor) - Places;
        return handler.Waiting / OverloadRule.ShareFactor < freePlaces;
    }
}
