using System.Reflection;
using Orleans.Serialization.Invocation;

namespace Orleans.Clustering.Gossip;

/// <summary>A message as a call of <see cref="IMessageGateGrain.AdmitAsync"/>.</summary>
internal abstract class MessageGateRequest(MessageGateContext gate, string? topic, CancellationToken cancellationToken) : RequestBase
{
    private static readonly MethodInfo Method = typeof(IMessageGateGrain).GetMethod(nameof(IMessageGateGrain.AdmitAsync))!;

    public abstract object? Message { get; set; }

    public override int GetArgumentCount() => 2;

    public override object GetArgument(int index) => index switch
    {
        0 => Message!,
        1 => topic!,
        2 => cancellationToken, // a filter may count the parameters of the handler's own method
        _ => throw new ArgumentOutOfRangeException(nameof(index), index, "The arguments are the message and its topic."),
    };

    public override void SetArgument(int index, object value)
    {
        // Some filters write back each argument that they have read.
        if (index == 0)
        {
            Message = value;
        }
        else if (!Equals(value, GetArgument(index)))
        {
            throw new ArgumentOutOfRangeException(nameof(index), index, "A filter can replace only the message, which is argument 0.");
        }
    }

    public override CancellationToken GetCancellationToken() => cancellationToken;

    public override object GetTarget() => gate.GrainInstance;

    public override void SetTarget(ITargetHolder holder) => throw new NotSupportedException("A filter cannot give a message to another handler.");

    public override string GetMethodName() => Method.Name;

    public override string GetInterfaceName() => typeof(IMessageGateGrain).FullName!;

    public override string GetActivityName() => $"{nameof(IMessageGateGrain)}/{nameof(IMessageGateGrain.AdmitAsync)}";

    public override Type GetInterfaceType() => typeof(IMessageGateGrain);

    public override MethodInfo GetMethod() => Method;

    public override void Dispose()
    {
    }
}
