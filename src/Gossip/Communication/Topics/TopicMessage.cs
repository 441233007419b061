namespace Gossip.Topics;

/// <summary>
/// The message type numbers that topics use, from the range reserved for this library. An interest is a subscription's pattern and queue group.
/// </summary>
internal static class TopicMessage
{
    /// <summary>
    /// A request that carries a page of the list of the sender's subscriptions. The reply says how much of them the receiver has afterwards.
    /// </summary>
    public const int Interests = 16;

    /// <summary>A request that asks the receiver for the next page of its subscriptions.</summary>
    public const int GetInterests = 17;

    /// <summary>A message that carries a publication, or a request that carries a request to a topic in the same format.</summary>
    public const int Publication = MessageTypeNumber.Publication;

    /// <summary>
    /// A request that carries a page of the list of a client's subscriptions. The reply also has the latest version that all members have
    /// confirmed.
    /// </summary>
    public const int ClientInterests = 19;

    /// <summary>
    /// A request that carries the latest changes to the sender's subscriptions. The reply is the same as for <see cref="Interests"/>.
    /// </summary>
    public const int InterestChanges = 20;

    /// <summary>
    /// A request that carries the latest changes to a client's subscriptions. A request without changes only renews the subscriptions. The reply is
    /// the same as for <see cref="ClientInterests"/>.
    /// </summary>
    public const int ClientInterestChanges = 21;

    /// <summary>A stopping proxy's request to a client, with the other members. The reply names the one through which the client subscribes now.</summary>
    public const int MoveSubscriptions = 22;

    /// <summary>A stopping proxy's request to a publisher, with its successors. Also the empty message that follows the last publication to it.</summary>
    public const int Redirect = 23;

    /// <summary>A stopping proxy's empty request to a client, after its last publication.</summary>
    public const int ForwardingEnded = 25;
}
