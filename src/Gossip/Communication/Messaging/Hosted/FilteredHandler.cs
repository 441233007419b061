namespace Gossip;

/// <summary>A handler as the filters of an <see cref="IMessageHost"/> call it: with a message and a reply that they can replace.</summary>
/// <param name="function">The function that the application has registered.</param>
/// <param name="invoke">Calls that function, and returns its reply or null.</param>
internal sealed class FilteredHandler(Delegate function, Func<object?, MessageContext, CancellationToken, ValueTask<object?>> invoke)
{
    public Delegate Function => function;

    /// <summary>The method whose attributes the filters see. The host finds it at its first use.</summary>
    public System.Reflection.MethodInfo? Method { get; set; }

    public static FilteredHandler Of<T>(Delegate function, Func<T, MessageContext, CancellationToken, ValueTask> handle) => new(
        function,
        async (message, context, token) =>
        {
            await handle(Cast<T>(message, "message"), context, token).ConfigureAwait(false);
            return null;
        });

    public static FilteredHandler Of<T, TReply>(Delegate function, Func<T, MessageContext, CancellationToken, ValueTask<TReply>> handle) => new(
        function, async (message, context, token) => await handle(Cast<T>(message, "message"), context, token).ConfigureAwait(false));

    /// <summary>Converts a message or a reply that has passed the filters.</summary>
    public static T Cast<T>(object? value, string role) => value switch
    {
        T typed => typed,
        null when default(T) is null => default!,
        _ => throw new InvalidCastException($"A grain call filter has set the {role} to {value?.GetType().ToString() ?? "null"}. Set it to a {typeof(T)}."),
    };

    public ValueTask<object?> InvokeAsync(object? message, MessageContext context, CancellationToken cancellationToken) =>
        invoke(message, context, cancellationToken);
}
