namespace Gossip.Messaging;

/// <summary>Receives the type arguments of a handler's interface, from its method <c>Accept</c>.</summary>
/// <remarks>Native AOT compiles that method for each such interface of a program. It has no code for <c>MakeGenericMethod</c> with a struct.</remarks>
internal interface IHandlerVisitor
{
    void VisitMessage<TMessage>();

    void VisitRequest<TRequest, TReply>();
}
