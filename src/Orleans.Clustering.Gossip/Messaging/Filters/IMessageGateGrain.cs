namespace Orleans.Clustering.Gossip;

/// <summary>
/// What the grain call filters of a silo or client see as the grain, for each message, request, publication and byte stream. A filter recognizes it
/// with <c>context.Grain is IMessageGateGrain</c>, and refuses the message by throwing. The send or the handler runs inside
/// <c>context.Invoke()</c>. An incoming filter has the handler as the <c>ImplementationMethod</c>. No such grain can be called.
/// </summary>
[Alias("gossip.IMessageGateGrain")]
public interface IMessageGateGrain : IGrainWithIntegerKey
{
    /// <summary>The <c>InterfaceMethod</c> that filters see. The call's result is the reply to a request, or the result of a send.</summary>
    /// <param name="message">The message. For an inbox, a stream or a handler without a type, its <see cref="global::Gossip.MessageContext"/>.</param>
    /// <param name="topic">The topic of a publication or a request, or null.</param>
    /// <returns>Nothing, because the handler runs in its place.</returns>
    [Alias("Admit")]
    Task<bool> AdmitAsync(object? message, string? topic);
}
