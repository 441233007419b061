using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>
/// Registers a message handler that is resolved from dependency injection. It is added when the node is created, before any message can arrive.
/// </summary>
internal sealed class ScopedHandler(Action<GossipMessaging, IServiceScopeFactory> add, object? identity = null)
{
    /// <summary>Equal for registrations of which only the first counts.</summary>
    public object Identity => identity ?? this;

    public void AddTo(GossipMessaging messages, IServiceScopeFactory scopes) => add(messages, scopes);
}
