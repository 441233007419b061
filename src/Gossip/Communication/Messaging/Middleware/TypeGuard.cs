namespace Gossip.Messaging;

/// <summary>A rule of <c>Authorize</c>, for the values of one type and of those derived from it. Thread-safe.</summary>
/// <param name="number">The number of the type.</param>
/// <param name="isAllowed">The rule.</param>
/// <param name="types">The node's types.</param>
internal sealed class TypeGuard(int number, Func<MessageContext, bool> isAllowed, MessageTypeRegistry types)
{
    /// <summary>Null as long as the node knows only the number.</summary>
    private Guarded? Known => field ??= types.Find(number) is { } type ? new Guarded(type, MessageTypeNames.NumberOf(type)) : null;

    /// <summary>Whether a message says that its value has the type. That is known before the value is read.</summary>
    public bool IsNamedBy(MessageContext context)
    {
        if (context.Type == number || context.ValueType == number)
        {
            return true;
        }

        if (Known is not { } known)
        {
            return number >= MessageTypeNames.First && HasName(context.Payload, number);
        }

        if (context.ValueType == known.Name || HasName(context.Payload, known.Name))
        {
            return true;
        }

        return IsDerived(context.Type) || IsDerived(context.ValueType);

        bool IsDerived(int other) => known.Type.IsAssignableFrom(types.FindByName(other)?.Type ?? types.Find(other));
    }

    public bool IsTypeOf<T>(T value) => Known?.Type.IsInstanceOfType(value) == true;

    /// <exception cref="UnauthorizedAccessException">The rule refuses the message.</exception>
    public void Check(MessageContext context)
    {
        if (!isAllowed(context))
        {
            throw new UnauthorizedAccessException($"Messages of type {MessageTypeNames.Describe(number)} are not allowed from {context.Origin}.");
        }
    }

    private static bool HasName(in MessagePayload payload, int name) =>
        payload.Bundle?.IsOf(name) == true || (payload.Kind == PayloadKind.Orleans && TypeCheckingCodec.NameIn(payload.Encoded.Span) == name);

    private sealed record Guarded(Type Type, int Name);
}
