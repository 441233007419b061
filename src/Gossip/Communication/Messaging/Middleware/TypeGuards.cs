using System.Collections.Immutable;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// The <see cref="TypeGuard"/>s of one node. Each runs as middleware if a message names its type, and else when a value of it is read. Thread-safe.
/// </summary>
/// <remarks>A message need not name its type: a subscription reads any publication with fitting members, and a codec may create a derived object.</remarks>
internal sealed class TypeGuards(InboundPipeline pipeline, INodeContext host)
{
    /// <summary>Covers a client's next poll in each profile.</summary>
    private static readonly TimeSpan OriginTimeout = TimeSpan.FromSeconds(4);

    private ImmutableArray<TypeGuard> _guards = [];

    /// <summary>Adds a guard until the result is disposed.</summary>
    public IDisposable Add(TypeGuard guard)
    {
        ImmutableInterlocked.Update(ref _guards, guards => guards.Add(guard));
        var middleware = pipeline.Add((context, next, cancellationToken) =>
        {
            if (context.Forwarded is { IsMember: true } && !Knows(host.View, context.Origin) && guard.IsNamedBy(context))
            {
                return CheckWhenOriginIsKnownAsync(guard, context, next, cancellationToken);
            }

            CheckMessage(guard, context);
            return next(context, cancellationToken);
        });
        return new Registration(this, guard, middleware);
    }

    /// <summary>Asks the guards of a value's type that have not seen its message.</summary>
    public void CheckValue<T>(MessageContext context, T value)
    {
        foreach (var guard in _guards)
        {
            if (guard.IsTypeOf(value) && !guard.IsNamedBy(context))
            {
                guard.Check(context.WithoutGuards()); // the rule may read the value too
            }
        }
    }

    private static bool Knows(ClusterView view, NodeInstance origin) =>
        view.Find(origin.Id) is { AwaitsMetadata: false } member && member.Instance.Generation >= origin.Generation;

    /// <summary>A client learns of a new member only at its next poll, and would refuse that member's first messages.</summary>
    private async ValueTask<MessagePayload> CheckWhenOriginIsKnownAsync(TypeGuard guard, MessageContext context, MessageNext next, CancellationToken token)
    {
        using (var timeout = new CancellationTokenSource(OriginTimeout, host.TimeProvider))
        {
            Task known = host.Views.WaitForAsync(view => Knows(view, context.Origin), timeout.Token);
            await known.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        guard.Check(context);
        return await next(context, token).ConfigureAwait(false);
    }

    private void CheckMessage(TypeGuard guard, MessageContext context)
    {
        if (context.IsPassingThrough)
        {
            return; // a client has its own guards
        }

        if (guard.IsNamedBy(context))
        {
            guard.Check(context);
        }
        else
        {
            context.Guards = this;
        }
    }

    private sealed class Registration(TypeGuards owner, TypeGuard guard, IDisposable middleware) : IDisposable
    {
        public void Dispose()
        {
            middleware.Dispose();
            ImmutableInterlocked.Update(ref owner._guards, guards => guards.Remove(guard));
        }
    }
}
