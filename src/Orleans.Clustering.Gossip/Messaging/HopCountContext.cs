using Gossip.Messaging;

namespace Orleans.Clustering.Gossip;

/// <summary>Carries a handler's count of hops through the grains that it calls, so that their messages do not wait for that handler's slots.</summary>
/// <remarks>
/// A call pays for it only while more than 128 handlers run. The others are too few to fill the slots of one count, so they cannot cause a deadlock.
/// </remarks>
internal static class HopCountContext
{
    public const string Key = "gossip.hops";

    /// <summary>Half of the calls that a handler runs for each count.</summary>
    private const int BusyHandlerCount = 128;

    public static void Register() => HandlerCall.ReadCarriedHops = static () => RequestContext.Get(Key) is int hops and > 0 ? hops : 0;

    /// <summary>Call it in an async method, whose end undoes it.</summary>
    /// <param name="running">The number of running calls of all handlers.</param>
    public static void Enter(int running)
    {
        if (running > BusyHandlerCount)
        {
            HandlerCall.RecordSend();
            RequestContext.Set(Key, HandlerCall.HopsOfSend);
        }
    }
}
