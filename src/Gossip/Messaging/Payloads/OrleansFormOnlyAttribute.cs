namespace Gossip;

/// <summary>
/// Makes silos and Orleans clients send this type with Orleans' serializer alone, as in a grain call. That halves the size of a large message.
/// </summary>
/// <remarks>
/// Without it, a value also travels as MessagePack. With it, only a silo or an Orleans client that has the type can read the value, as that type or as one of
/// your base types. Any other read, also one as <see cref="object"/>, throws a <see cref="PayloadException"/>. Put it on the type of the message, request,
/// reply or publication itself, and not on that of a member. It has no effect on a type that you register with a codec, on a node without Orleans, or on an
/// object that you store. A <see cref="MessagePayload"/> that you store keeps the one form that it has.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
public sealed class OrleansFormOnlyAttribute : Attribute;
