namespace Gossip.Messaging;

/// <summary>An unfinished send of a running handler. It may need a slot of that very handler, here or on another node. Disposal ends it.</summary>
/// <remarks>
/// A send like the handled message probably does, so the handler lends its slots at once (<see cref="Load.LendsSlots"/>). Other sends can come back through
/// further handlers, which shows only when nothing moves any more. <see cref="HandlerTurns.LendWhereStuck"/> finds that.
/// </remarks>
internal readonly struct HandlerSend(HandlerSlot slot, int turn) : IDisposable
{
    private readonly HandlerSlot? _slot = slot;

    /// <summary>Begins a send with which the calling handler passes its message on to a client, whose own handler then sets the limit.</summary>
    public static HandlerSend BeginForwarding() => HandlerSlot.Current is { } current ? current.Dispatcher.BeginSend(current, kind: null) : default;

    /// <summary>Counts a call as a send of the calling handler until it ends. Does nothing outside of handlers.</summary>
    public static ValueTask<T> Follow<T>(ValueTask<T> call, CallKind kind)
    {
        if (call.IsCompleted || HandlerSlot.Current is not { } current)
        {
            return call;
        }

        return FollowAsync(call, current.Dispatcher.BeginSend(current, kind));
    }

    public void Dispose() => _slot?.Dispatcher.EndSend(_slot, turn);

    private static async ValueTask<T> FollowAsync<T>(ValueTask<T> call, HandlerSend send)
    {
        using (send)
        {
            return await call.ConfigureAwait(false);
        }
    }
}
