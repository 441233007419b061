using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.Messaging;

namespace Gossip.Hosting;

/// <summary>Finds the messages and requests that a service handles.</summary>
internal sealed class HandlerFinder(Type service, HandlerOptions? options) : IHandlerVisitor
{
    private const BindingFlags Hidden = BindingFlags.NonPublic | BindingFlags.Static;

    private static readonly MethodInfo[] Accepts =
    [
        typeof(IMessageHandler<>).GetMethod(nameof(IMessageHandler<>.Accept), Hidden)!,
        typeof(IRequestHandler<,>).GetMethod(nameof(IRequestHandler<,>.Accept), Hidden)!,
    ];

    private readonly List<ScopedHandler> _found = [];

    public static List<ScopedHandler> Find([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.Interfaces)] Type service, HandlerOptions? options)
    {
        var finder = new HandlerFinder(service, options);
        foreach (var contract in service.GetInterfaces().Where(static contract => contract.IsGenericType))
        {
            if (Array.Find(Accepts, method => method.DeclaringType == contract.GetGenericTypeDefinition()) is { } definition)
            {
                var accept = (MethodInfo)contract.GetMemberWithSameMetadataDefinitionAs(definition);
                accept.Invoke(obj: null, [finder]);
            }
        }

        return finder._found;
    }

    public void VisitMessage<TMessage>() => _found.Add(ScopedHandler.OfMessage<TMessage>(service, options));

    public void VisitRequest<TRequest, TReply>() => _found.Add(ScopedHandler.OfRequest<TRequest, TReply>(service, options));
}
