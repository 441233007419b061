namespace Gossip;

/// <summary>Names the reply of a request type, so that <c>RequestAsync</c> and <c>RequestEachAsync</c> need no type arguments.</summary>
/// <typeparam name="TReply">The type of the reply, which may be null, or <see cref="MessageReply"/> for any.</typeparam>
/// <remarks>The interface does not change how a request travels, so a type can gain it in a rolling update.</remarks>
public interface IGossipRequest<TReply>;
