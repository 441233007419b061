using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary>A service that runs before the application's handlers. Add it with <c>AddGossipMiddleware</c>.</summary>
[SuppressMessage("Naming", "CA1716", Justification = "The name of the same parameter in ASP.NET Core.")]
public interface IMessageMiddleware
{
    /// <inheritdoc cref="MessageMiddleware"/>
    ValueTask<MessagePayload> InvokeAsync(MessageContext context, MessageNext next, CancellationToken cancellationToken);
}

/// <summary>A service that runs before the application sends. Add it with <c>AddGossipMiddleware</c>.</summary>
[SuppressMessage("Naming", "CA1716", Justification = "The name of the same parameter in ASP.NET Core.")]
public interface IOutboundMiddleware
{
    /// <inheritdoc cref="OutboundMiddleware"/>
    ValueTask<OutboundResult> InvokeAsync(OutboundMessage message, OutboundNext next, CancellationToken cancellationToken);
}
