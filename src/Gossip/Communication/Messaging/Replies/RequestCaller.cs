using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.Messaging;

/// <summary>Passes the type of a request as a type argument, which the compiler cannot infer together with the reply. Thread-safe.</summary>
internal abstract class RequestCaller
{
    private static readonly ConditionalWeakTable<Type, RequestCaller> Known = [];

    /// <summary>Creates the caller of a registered type, because native AOT cannot do that from an object.</summary>
    public static void Prepare<T>()
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            Known.TryAdd(typeof(T), new Typed<T>());
        }
    }

    public static RequestCaller Of<TReply>(IGossipRequest<TReply> request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return ForReply<TReply>.Callers.GetValue(request.GetType(), static type => Known.GetValue(TypeToSend(type, typeof(IGossipRequest<TReply>)), Create));
    }

    public abstract Task<TReply> RequestAsync<TReply>(
        IGossipMessaging messages, Target target, IGossipRequest<TReply> request, RequestOptions? options, CancellationToken cancellationToken);

    public abstract IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TReply>(
        IGossipMessaging messages, Target target, IGossipRequest<TReply> request, RequestOptions? options, CancellationToken cancellationToken);

    /// <summary>
    /// Gets the type whose handler gives the reply that was asked for. That is the request's own type, unless a subclass has added another reply: the handler
    /// of that subclass gives the added one.
    /// </summary>
    private static Type TypeToSend(Type own, Type asked)
    {
        var chosen = own;
        for (var type = own; type.BaseType is { } parent && asked.IsAssignableFrom(parent); type = parent)
        {
            if (CountReplies(type) > CountReplies(parent))
            {
                chosen = parent;
            }
        }

        return chosen;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Trimming removes only an interface through which no request is sent.")]
    private static int CountReplies(Type type) =>
        type.GetInterfaces().Count(static one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IGossipRequest<>));

    private static RequestCaller Create(Type type)
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            return (RequestCaller)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(type))!;
        }

        throw new MessageTypeException($"The request type {type} is not registered, which native AOT needs. Register it in GossipOptions.MessageTypes.");
    }

    private static class ForReply<TReply>
    {
        public static ConditionalWeakTable<Type, RequestCaller> Callers { get; } = [];
    }

    private sealed class Typed<TRequest> : RequestCaller
    {
        public override Task<TReply> RequestAsync<TReply>(
            IGossipMessaging messages, Target target, IGossipRequest<TReply> request, RequestOptions? options, CancellationToken cancellationToken) =>
            messages.RequestAsync<TRequest, TReply>(target, (TRequest)request, options, cancellationToken);

        public override IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TReply>(
            IGossipMessaging messages, Target target, IGossipRequest<TReply> request, RequestOptions? options, CancellationToken cancellationToken) =>
            messages.RequestEachAsync<TRequest, TReply>(target, (TRequest)request, options, cancellationToken);
    }
}
