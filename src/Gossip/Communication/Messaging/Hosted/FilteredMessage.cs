using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Gossip.Messaging;

/// <summary>A message on its way through the host's outgoing filters. They run once for a call, whatever its targets.</summary>
/// <param name="host">The host.</param>
/// <param name="message">The value.</param>
/// <param name="payload">The value as it was encoded at the call.</param>
/// <param name="encode">Encodes what a filter has made of it.</param>
internal sealed class FilteredMessage(IMessageHost host, object? message, MessagePayload payload, Func<object?, MessagePayload> encode)
{
    public string? Topic { get; init; }

    public int Size => payload.Size;

    public static FilteredMessage Of<T>(IMessageHost host, T message, MessagePayload payload, MessageTypeRegistry types, string? topic = null) =>
        new(host, message, payload.Copy(), changed => Encode(FilteredHandler.Cast<T>(changed, "message"), types, topic)) { Topic = topic };

    public static FilteredMessage Of(IMessageHost host, MessagePayload payload, string? topic = null)
    {
        var copy = payload.Copy(); // the caller may reuse its memory while a filter waits
        return new(host, copy, copy, static changed => FilteredHandler.Cast<MessagePayload>(changed, "message")) { Topic = topic };
    }

    public ValueTask<TResult> SendAsync<TResult>(Func<MessagePayload, ValueTask<TResult>> send, CancellationToken cancellationToken) =>
        host.HasOutgoingFilters ? SendFilteredAsync(send, cancellationToken) : SendWithSenderAsync(send);

    /// <summary>The caller gets each reply as it arrives, so the filters see them all only afterwards.</summary>
    public async IAsyncEnumerable<TReply> GatherAsync<TReply>(
        Func<MessagePayload, CancellationToken, IAsyncEnumerable<TReply>> gather, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var arrived = Channel.CreateUnbounded<TReply>();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var filtering = FilterAsync();
        try
        {
            await foreach (var reply in arrived.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return reply;
            }

            await filtering.ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await filtering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task FilterAsync()
        {
            try
            {
                await SendAsync(CollectAsync, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                arrived.Writer.Complete();
            }
        }

        async ValueTask<IReadOnlyList<TReply>> CollectAsync(MessagePayload passed)
        {
            List<TReply> all = [];
            try
            {
                await foreach (var reply in gather(passed, end.Token).ConfigureAwait(false))
                {
                    all.Add(reply);
                    arrived.Writer.TryWrite(reply);
                }
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The caller has all that it wants, which is no failure.
            }

            return all;
        }
    }

    private async ValueTask<TResult> SendFilteredAsync<TResult>(Func<MessagePayload, ValueTask<TResult>> send, CancellationToken cancellationToken)
    {
        var filtered = new FilteredSend(message, async passed => await send(passed.MayHaveChanged ? encode(passed.Message) : payload).ConfigureAwait(false))
        {
            Topic = Topic,
            Cancellation = cancellationToken,
        };
        return FilteredHandler.Cast<TResult>(await host.SendFilteredAsync(filtered).ConfigureAwait(false), "result");
    }

    private async ValueTask<TResult> SendWithSenderAsync<TResult>(Func<MessagePayload, ValueTask<TResult>> send)
    {
        host.EnterSender();
        return await send(payload).ConfigureAwait(false);
    }

    private static MessagePayload Encode<T>(T message, MessageTypeRegistry types, string? topic) =>
        topic is null ? types.Encode(message).Payload : types.EncodeForTopic(message).Payload;
}
