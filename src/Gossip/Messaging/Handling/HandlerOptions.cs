namespace Gossip;

/// <summary>The concurrency and order of a handler.</summary>
public sealed record HandlerOptions
{
    private static readonly HandlerOptions Default = new();

    /// <summary>
    /// The largest number of messages that the handler processes at the same time, at least 1. Further messages wait and count towards
    /// <see cref="MessagingOptions.HandlerQueue"/> and <see cref="MessagingOptions.HandlerBytes"/>. Default: null, for no limit besides
    /// <see cref="MessagingOptions.HandlerConcurrency"/>.
    /// </summary>
    public int? MaxConcurrency { get; init; }

    /// <summary>Which messages are handled one at a time, such as those of the same sender. Default: <see cref="MessageOrdering.None"/>.</summary>
    public MessageOrdering Ordering { get; init; } = MessageOrdering.None;

    internal static HandlerOptions Checked(HandlerOptions? options)
    {
        options ??= Default;
        ArgumentNullException.ThrowIfNull(options.Ordering, nameof(options));
        return options.MaxConcurrency is null or >= 1
            ? options
            : throw new ArgumentOutOfRangeException(nameof(options), options.MaxConcurrency, $"{nameof(MaxConcurrency)} must be at least 1, or null for no limit of its own.");
    }
}
