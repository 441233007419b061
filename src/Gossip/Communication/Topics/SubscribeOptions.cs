using System.Text;
using Gossip.Messaging;
using Gossip.Topics;

namespace Gossip;

/// <summary>The options of a subscription.</summary>
public sealed record SubscribeOptions
{
    private static SubscribeOptions Default { get; } = new();

    /// <summary>
    /// The queue group. Each publication goes to only one of the cluster's matching subscriptions in this group. The name must be 1 to 64 bytes of
    /// UTF-8. Default: null, which means that the subscription receives every matching publication.
    /// </summary>
    public string? QueueGroup { get; init; }

    /// <summary>
    /// How long to wait for the members to confirm the subscription, and later its removal. Must be greater than zero and at most one hour. Default:
    /// 5 s.
    /// </summary>
    public TimeSpan Timeout { get; init; } = MessageLimits.DefaultTimeout;

    /// <summary>
    /// The largest number of publications that a <see cref="TopicInbox"/> holds, from 1 to 65 536. The total size of their payloads is limited by
    /// <see cref="MessagingOptions.HandlerBytes"/>. Default: 256.
    /// </summary>
    /// <remarks>Further ones are refused. Between silos and their clients they wait instead, unless you set this.</remarks>
    public int InboxCapacity { get => ChosenInboxCapacity ?? TopicLimits.DefaultInboxCapacity; init => ChosenInboxCapacity = value; }

    /// <summary>
    /// Specifies which publications the handler gets one at a time, such as those of the same publisher. An inbox always keeps the order of each publisher.
    /// Default: <see cref="MessageOrdering.None"/>.
    /// </summary>
    public MessageOrdering Ordering { get; init; } = MessageOrdering.None;

    /// <summary>
    /// The largest number of publications that the handler processes at the same time, at least 1. It has no effect on an inbox. Default: null, so that only
    /// <see cref="MessagingOptions.HandlerConcurrency"/> applies.
    /// </summary>
    public int? MaxConcurrency { get; init; }

    internal int? ChosenInboxCapacity { get; private init; }

    internal HandlerOptions ForHandler => new() { Ordering = Ordering, MaxConcurrency = MaxConcurrency };

    /// <exception cref="ArgumentException">A value is out of range.</exception>
    internal static SubscribeOptions Checked(SubscribeOptions? options)
    {
        options ??= Default;
        HandlerOptions.Validate(options.ForHandler);
        if (options.Timeout <= TimeSpan.Zero || options.Timeout > MessageLimits.MaxTimeout)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.Timeout, $"{nameof(Timeout)} must be more than zero and at most {MessageLimits.MaxTimeout}.");
        }

        if (options.InboxCapacity is < 1 or > TopicLimits.MaxInboxCapacity)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.InboxCapacity, $"{nameof(InboxCapacity)} must be at least 1 and at most {TopicLimits.MaxInboxCapacity}.");
        }

        if (options.QueueGroup is { } group && !IsValidGroupName(group))
        {
            throw new ArgumentException(
                $"A queue group must have 1 to {TopicLimits.MaxGroupBytes} bytes of valid UTF-8. "
                + $"Replace '{MessageLimits.Truncate(group, TopicLimits.MaxGroupBytes)}' with a valid name, or use null for no group.", nameof(options));
        }

        return options;
    }

    /// <summary>
    /// Whether a string is a valid queue group name. Invalid UTF-16 is rejected, because encoding would change it and other nodes would see a
    /// different name.
    /// </summary>
    private static bool IsValidGroupName(string group) =>
        Encoding.UTF8.GetBytes(group) is { Length: >= 1 and <= TopicLimits.MaxGroupBytes } bytes && Encoding.UTF8.GetString(bytes) == group;
}
