using System.Reflection;
using System.Runtime.ExceptionServices;
using Gossip;
using Orleans.Serialization.Invocation;

namespace Orleans.Clustering.Gossip;

/// <summary>The call that filters see for one message. It passes them in turn, and reports results and exceptions as a grain call does.</summary>
internal sealed class IncomingCall(MessageGateContext gate, IIncomingGrainCallFilter[] filters, IncomingRequest request) : IIncomingGrainCallContext
{
    private int _stage;

    public IGrainContext TargetContext => gate;

    public MethodInfo ImplementationMethod => HandlerMethod.Of(request.Handler);

    public IInvokable Request => request;

    public object Grain => gate.GrainInstance;

    /// <summary>The grain that has sent the message. Any other sender counts as a client, as it does for a grain call.</summary>
    public GrainId? SourceId =>
        RequestContextHeader.SenderOf(request.Context) ?? GrainId.Create(GrainTypePrefix.ClientGrainType, $"gossip-{request.Context.Sender.Id}");

    public GrainId TargetId => gate.GrainId;

    public GrainInterfaceType InterfaceType => MessageGateContext.InterfaceType;

    public string InterfaceName => request.GetInterfaceName();

    public string MethodName => request.GetMethodName();

    public MethodInfo InterfaceMethod => request.GetMethod();

    public object? Result
    {
        get => Response is { Exception: null } response ? response.Result : null;
        set => Response = Response.FromResult(value);
    }

    public Response? Response { get; set; }

    public async Task Invoke()
    {
        if (_stage == filters.Length)
        {
            Response = await request.Invoke().ConfigureAwait(false);
            ThrowIfFailed(Response);
            return;
        }

        var filter = filters[_stage++];
        try
        {
            await filter.Invoke(this).ConfigureAwait(false);
        }
        finally
        {
            _stage--; // a filter may try again
        }

        if (Response is null)
        {
            throw NotPassedOn();
        }
    }

    /// <summary>Gets the result after all filters. A filter can answer a request, but a message counts as handled only if its handler has succeeded.</summary>
    public object? GetReply()
    {
        ThrowIfFailed(Response!);
        var isRequest = request.Context.Verb == MessageVerb.Request;
        if (request.Outcome is null)
        {
            return isRequest ? Result : throw NotPassedOn();
        }

        if (!isRequest || Result is null)
        {
            ThrowIfFailed(request.Outcome);
        }

        return Result;
    }

    private static UnauthorizedAccessException NotPassedOn() =>
        new("A grain call filter of the receiver has not passed the message on to its handler, or has not waited for it.");

    private static void ThrowIfFailed(Response response)
    {
        if (response.Exception is { } error)
        {
            ExceptionDispatchInfo.Throw(error);
        }
    }
}
