using Gossip.Tests.Messaging.Sending;

namespace Gossip.Tests.Messaging.Legacy;

/// <summary>Calls to nodes without lanes have the same outcomes and limits as calls on lanes.</summary>
public static class LegacySenderTests
{
    public sealed class Messages : MessageSenderTests
    {
        protected override bool HasLanes => false;
    }

    public sealed class Requests : RequestTests
    {
        protected override bool HasLanes => false;
    }

    public sealed class FullQueues : QueueFullTests
    {
        protected override bool HasLanes => false;
    }
}
