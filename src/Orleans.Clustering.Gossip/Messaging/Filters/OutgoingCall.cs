using System.Collections.Immutable;
using System.Reflection;
using Gossip;
using Orleans.Serialization.Invocation;

namespace Orleans.Clustering.Gossip;

/// <summary>The call that outgoing filters see for one send. It passes them in turn, and reports results and exceptions as a grain call does.</summary>
internal sealed class OutgoingCall : IOutgoingGrainCallContext
{
    /// <summary>The filters that are sending because of a send. Such a message passes only the others, because the chain would never end.</summary>
    private static readonly AsyncLocal<ImmutableList<IOutgoingGrainCallFilter>?> Sending = new();

    private readonly ImmutableList<IOutgoingGrainCallFilter> _outer = Sending.Value ?? [];
    private readonly MessageGateContext _gate;
    private readonly IOutgoingGrainCallFilter[] _filters;
    private readonly FilteredSend _send;
    private int _stage;

    public OutgoingCall(MessageGateContext gate, IOutgoingGrainCallFilter[] filters, FilteredSend send, IGrainContext? source)
    {
        _gate = gate;
        _send = send;
        SourceContext = source;
        _filters = _outer.IsEmpty ? filters : [.. filters.Where(filter => !_outer.Contains(filter))];
        Request = new OutgoingRequest(gate, send);
    }

    public IGrainContext? SourceContext { get; }

    public IInvokable Request { get; }

    public object Grain => _gate.Reference;

    public GrainId? SourceId => SourceContext?.GrainId;

    public GrainId TargetId => _gate.GrainId;

    public GrainInterfaceType InterfaceType => MessageGateContext.InterfaceType;

    public string InterfaceName => Request.GetInterfaceName();

    public string MethodName => Request.GetMethodName();

    public MethodInfo InterfaceMethod => Request.GetMethod();

    public object? Result
    {
        get => Response is { Exception: null } response ? response.Result : null;
        set => Response = Response.FromResult(value);
    }

    public Response? Response { get; set; }

    public async Task Invoke()
    {
        if (_stage == _filters.Length)
        {
            await SendAsync().ConfigureAwait(false);
            return;
        }

        var filter = _filters[_stage++];
        Sending.Value = _outer.Add(filter);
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
            throw new InvalidOperationException(
                "An outgoing grain call filter has ended without a result for a message. Let it await call.Invoke(), set call.Result, or throw.");
        }
    }

    private async Task SendAsync()
    {
        Sending.Value = _outer;
        SendingGrain.Enter(SourceId);
        Result = await _send.SendAsync().ConfigureAwait(false);
    }

    private sealed class OutgoingRequest(MessageGateContext gate, FilteredSend send) : MessageGateRequest(gate, send.Topic, send.Cancellation)
    {
        public override object? Message { get => send.Message; set => send.Message = value; }

        public override ValueTask<Response> Invoke() => throw new NotSupportedException("A message is sent by call.Invoke(), and not by its request.");
    }
}
