namespace Gossip.Messaging;

/// <summary>
/// An unfinished send of a running handler, which meanwhile does not count towards <see cref="FlowLimits.RunningPerHandler"/>. The send may need a slot of
/// that very handler, here or on another node. Disposal ends it.
/// </summary>
internal readonly struct HandlerSend(HandlerSlot slot, int turn) : IDisposable
{
    private readonly HandlerSlot? _slot = slot;

    /// <summary>Begins a send of the calling code. Does nothing outside of handlers.</summary>
    public static HandlerSend Begin() => HandlerSlot.Current is { } current ? current.Dispatcher.BeginSend(current) : default;

    /// <summary>Counts a call as a send of the calling code until it ends.</summary>
    public static ValueTask<T> Follow<T>(ValueTask<T> call)
    {
        var send = call.IsCompleted ? default : Begin();
        return send._slot is null ? call : FollowAsync(call, send);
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
