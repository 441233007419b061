namespace Gossip.Engine;

/// <summary>What a silo is to the application's messages. An Orleans client that is a member counts as a silo while it starts or stops.</summary>
internal enum SiloRole : byte
{
    /// <summary>The member has no silo, so gossip alone decides.</summary>
    None,

    /// <summary>Senders wait for it, until Orleans declares it dead.</summary>
    Serving,

    /// <summary>It keeps messages for later, and senders do not wait for it.</summary>
    Starting,

    /// <summary>It refuses messages, which fails no send to a group.</summary>
    Stopping,

    /// <summary>Orleans has declared it dead, and senders do not wait for it.</summary>
    Dead,

    /// <summary>Orleans lists it as active, but gossip has not brought its node. It may have any tag, so no send to a group succeeds.</summary>
    Unknown,
}
