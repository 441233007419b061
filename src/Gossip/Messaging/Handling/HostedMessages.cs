using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Passes the application's messages through the node's <see cref="IMessageHost"/>, if it has one.</summary>
internal sealed class HostedMessages(INodeContext node)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private long _warnsAgainAt = long.MinValue;
    private SendOptions? _sending;
    private RequestOptions? _requesting;

    /// <summary>Set before any handler is added.</summary>
    public IMessageHost? Host
    {
        get;
        set
        {
            field = value;
            if (value?.DefaultTimeout is { Ticks: > 0 } timeout)
            {
                timeout = timeout < MessageLimits.MaxTimeout ? timeout : MessageLimits.MaxTimeout;
                (_sending, _requesting) = (new() { Timeout = timeout }, new() { Timeout = timeout });
            }
        }
    }

    /// <summary>Gets the options of a call, with the host's timeout if they set none.</summary>
    public SendOptions Complete(int type, SendOptions? options) => _sending is null || type < MessageTypeNumber.Unregistered ? options ?? SendOptions.Default
        : options is { ChosenTimeout: null } ? options with { Timeout = _sending.Timeout }
        : options ?? _sending;

    /// <inheritdoc cref="Complete(int, SendOptions?)"/>
    public RequestOptions Complete(int type, RequestOptions? options) =>
        _requesting is null || type < MessageTypeNumber.Unregistered ? options ?? RequestOptions.Default
        : options is { ChosenTimeout: null } ? options with { Timeout = _requesting.Timeout }
        : options ?? _requesting;

    public KeyValuePair<string, string>? CaptureContext(int type) => type >= MessageTypeNumber.Unregistered ? Host?.CaptureContext() : null;

    /// <summary>Adds the caller's context to a message's headers. One that does not fit is left out, because earlier versions sent such messages.</summary>
    public IReadOnlyDictionary<string, string>? AddContext(IReadOnlyDictionary<string, string>? headers, KeyValuePair<string, string> context)
    {
        var all = new Dictionary<string, string>(headers ?? MessageLimits.EmptyHeaders, StringComparer.Ordinal) { [context.Key] = context.Value };
        if (all.Count <= MessageLimits.MaxHeaders && MessageLimits.HeaderBytes(all) <= MessageLimits.MaxHeaderBytes)
        {
            return all;
        }

        if (node.TimeProvider.GetTicks() is var now && now >= _warnsAgainAt)
        {
            _warnsAgainAt = now + WarningInterval.Ticks;
            node.Logger.ContextLeftOut(context.Key, context.Value.Length);
        }

        return headers;
    }

    public MessageHandler Wrap(MessageHandler handler)
    {
        if (Host is not { } host)
        {
            return handler;
        }

        var next = new MessageNext(handler);
        return (context, token) => context.Type >= MessageTypeNumber.Unregistered ? RunAsync(context, token) : handler(context, token);

        async ValueTask<MessagePayload> RunAsync(MessageContext context, CancellationToken token) =>
            await host.RunAsync(context, next, token).ConfigureAwait(false) ?? throw new AnswerException(Answer.Refused(Refusal.Stopping));
    }
}
