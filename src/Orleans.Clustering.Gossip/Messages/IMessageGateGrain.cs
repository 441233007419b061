using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Orleans.Concurrency;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The local call that a silo's incoming grain call filters see for each message, request and publication. A filter recognizes it with
/// <c>context.Grain is IMessageGateGrain</c>, and refuses the message by throwing.
/// </summary>
[Alias("gossip.IMessageGateGrain")]
public interface IMessageGateGrain : IGrainWithIntegerKey
{
    /// <summary>Does nothing. It is called with the sender's <see cref="RequestContext"/>, and the handler runs after it has returned.</summary>
    /// <param name="message">The message. For an inbox or a handler without a type, its <see cref="global::Gossip.MessageContext"/>.</param>
    /// <param name="topic">The topic of a publication or a request, or null.</param>
    /// <returns>True, unless a filter answers in the grain's place.</returns>
    [Alias("Admit"), WithSendersContext]
    Task<bool> AdmitAsync([Immutable] object? message, string? topic);
}

[StatelessWorker, Reentrant, GrainType("gossip.gate")]
internal sealed class MessageGateGrain : Grain, IMessageGateGrain
{
    private static readonly Task<bool> Admitted = Task.FromResult(true);

    public Task<bool> AdmitAsync(object? message, string? topic) => Admitted;
}

/// <summary>Makes Orleans' generator derive the method's request from <see cref="SendersContextRequest{TResult}"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
[InvokableBaseType(typeof(GrainReference), typeof(Task<>), typeof(SendersContextRequest<>))]
internal sealed class WithSendersContextAttribute : Attribute;

/// <summary>
/// Undoes what the silo's outgoing filters add to the <see cref="RequestContext"/>. An identity of the silo itself would otherwise admit any message.
/// Orleans runs a request that is a filter after all other outgoing filters.
/// </summary>
/// <remarks>Not for applications. It is public because the class that Orleans generates from it is.</remarks>
/// <typeparam name="TResult">The result of the call.</typeparam>
[GenerateSerializer, Alias("gossip.SendersContextRequest`1")]
[EditorBrowsable(EditorBrowsableState.Never)]
[SuppressMessage("Design", "CA1033", Justification = "Only Orleans calls the filter.")]
public abstract class SendersContextRequest<TResult> : TaskRequest<TResult>, IOutgoingGrainCallFilter
{
    [NonSerialized]
    private readonly Dictionary<string, object> _sendersContext = new(RequestContext.Entries, comparer: null);

    Task IOutgoingGrainCallFilter.Invoke(IOutgoingGrainCallContext context)
    {
        RequestContextExtensions.Import(_sendersContext);
        return context.Invoke();
    }
}
