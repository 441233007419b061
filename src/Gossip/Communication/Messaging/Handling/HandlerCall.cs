namespace Gossip.Messaging;

/// <summary>The handler call that the running code belongs to. Work that a handler leaves behind keeps it, while the slot goes on to other messages.</summary>
/// <param name="Slot">The slot in which the call began.</param>
/// <param name="Hops">The <see cref="Arrival.Hops"/> of what it sends.</param>
/// <param name="Load">The load of its handler. Unlike the handler itself, it keeps none of the application's objects alive.</param>
/// <param name="Type">The <see cref="HandlerEntry.Type"/> of its handler.</param>
internal sealed record HandlerCall(HandlerSlot Slot, int Hops, HandlerLoad Load, int Type)
{
    private static readonly AsyncLocal<HandlerCall?> Ambient = new();

    /// <summary>Null outside of handlers.</summary>
    public static HandlerCall? Current => Ambient.Value;

    /// <summary>The <see cref="Arrival.Hops"/> of a message that the calling code sends, and whose outcome it can await.</summary>
    public static int HopsOfSend => Ambient.Value?.Hops ?? ReadCarriedHops?.Invoke() ?? 0;

    /// <summary>Reads the hops that a host's own ambient context has carried out of a handler, as into a grain. That context is static too.</summary>
    public static Func<int>? ReadCarriedHops { get; set; }

    /// <summary>Gets the <see cref="Hops"/> of the call for a message.</summary>
    public static int HopsAfter(in InboundMessage message) =>
        message.Handler.OnlyForwards || message.Arrival.Hops == int.MaxValue ? message.Arrival.Hops : message.Arrival.Hops + 1;

    /// <summary>Records that the calling handler sends. Does nothing outside of handlers.</summary>
    public static void RecordSend()
    {
        if (Current is { Load.HasSent: false } call)
        {
            call.Slot.Dispatcher.OnFirstSend(call.Load);
        }
    }

    /// <summary>Makes this the current call, and returns the context in which it is.</summary>
    public ExecutionContext Enter()
    {
        Ambient.Value = this;
        return ExecutionContext.Capture()!;
    }
}
