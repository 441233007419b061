namespace Gossip;

/// <summary>A send as the outgoing filters of an <see cref="IMessageHost"/> see it: with a message and a result that they can replace.</summary>
/// <param name="message">The value. For a call without a type its payload, and for a byte stream its options.</param>
/// <param name="send">Sends the message, and returns the result or the reply.</param>
internal sealed class FilteredSend(object? message, Func<FilteredSend, ValueTask<object?>> send)
{
    private object? _message = message;

    public object? Message
    {
        get
        {
            MayHaveChanged = true;
            return _message;
        }

        set => (_message, MayHaveChanged) = (value, true);
    }

    /// <summary>Whether a filter has had the message. Otherwise it is sent as it was at the call, whatever the caller has done with it since.</summary>
    public bool MayHaveChanged { get; private set; }

    public string? Topic { get; init; }

    public CancellationToken Cancellation { get; init; }

    public ValueTask<object?> SendAsync() => send(this);
}
