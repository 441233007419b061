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

    public static RequestCaller Of(object request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return Known.GetValue(request.GetType(), Create);
    }

    public abstract Task<TReply> RequestAsync<TReply>(
        IGossipMessaging messages, Target target, IGossipRequest<TReply> request, RequestOptions? options, CancellationToken cancellationToken);

    public abstract IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TReply>(
        IGossipMessaging messages, Target target, IGossipRequest<TReply> request, RequestOptions? options, CancellationToken cancellationToken);

    private static RequestCaller Create(Type type)
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            return (RequestCaller)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(type))!;
        }

        throw new MessageTypeException($"The request type {type} is not registered, which native AOT needs. Register it in GossipOptions.MessageTypes.");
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
