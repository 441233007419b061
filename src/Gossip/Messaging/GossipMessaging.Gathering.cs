using System.Runtime.CompilerServices;

namespace Gossip;

/// <content>Requests to the members of a target.</content>
public sealed partial class GossipMessaging
{
    /// <inheritdoc/>
    [OverloadResolutionPriority(-1)] // a first argument of `default` is a NodeId
    public async Task<TReply> RequestAsync<TRequest, TReply>(
        Target target, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        await RequestAsync<TRequest, TReply>(ChooseOne(target), request, options, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    [OverloadResolutionPriority(-1)]
    public async Task<MessagePayload> RequestAsync(
        Target target, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        await RequestAsync(ChooseOne(target), type, payload, options, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TRequest, TReply>(
        Target target, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        _ = _types.NumberOf<TReply>();
        var (type, payload) = _types.Encode(request);
        return GatherAsync<TReply>(target, type, payload, reply => _types.Decode<TReply>(reply), options, cancellationToken);
    }

    /// <summary>Sends a request with a type number to all members of a target. See <see cref="RequestEachAsync{TRequest, TReply}"/>.</summary>
    /// <inheritdoc cref="IGossipMessaging.RequestEachAsync"/>
    /// <exception cref="MessageTypeException">The type number is out of range.</exception>
    public IAsyncEnumerable<GatheredReply<MessagePayload>> RequestEachAsync(
        Target target, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        return GatherAsync(target, MessageTypeNumber.Checked(type), payload, static reply => reply, options, cancellationToken);
    }

    private NodeId ChooseOne(Target target)
    {
        ArgumentNullException.ThrowIfNull(target);
        ThrowIfStopping();
        var id = target.SingleNodeId.IsNone ? Target.Random(target).Select(_host.View).FirstOrDefault().Instance.Id : target.SingleNodeId;
        return id.IsNone ? throw new MemberUnreachableException("No other member matches the target of the request. Check the members' tags and states.") : id;
    }

    private async IAsyncEnumerable<GatheredReply<TReply>> GatherAsync<TReply>(
        Target target,
        int type,
        MessagePayload payload,
        Func<MessagePayload, TReply> decode,
        RequestOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ThrowIfStopping();
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var requests = target.Select(_host).Select(recipient => AskAsync(recipient.Instance, linkedSource.Token)).ToArray();
        try
        {
            await foreach (var completed in Task.WhenEach(requests).WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                yield return await completed.ConfigureAwait(false);
            }
        }
        finally
        {
            await linkedSource.CancelAsync().ConfigureAwait(false);
        }

        async Task<GatheredReply<TReply>> AskAsync(NodeInstance member, CancellationToken token)
        {
            try
            {
                return new GatheredReply<TReply>(member, decode(await RequestCoreAsync(member.Id, type, payload, options, token).ConfigureAwait(false)));
            }
            catch (GossipException error)
            {
                return new GatheredReply<TReply>(member, error);
            }
        }
    }
}
