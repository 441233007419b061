namespace Gossip;

/// <summary>The concurrency and ordering options of a handler.</summary>
public sealed record HandlerOptions
{
    private static readonly HandlerOptions Default = new();

    /// <summary>
    /// The largest number of messages that the handler processes at the same time, at least 1. Further messages wait and count towards
    /// <see cref="MessagingOptions.HandlerQueue"/> and <see cref="MessagingOptions.HandlerBytes"/>. Default: null, so that only
    /// <see cref="MessagingOptions.HandlerConcurrency"/> applies.
    /// </summary>
    public int? MaxConcurrency { get; init; }

    /// <summary>
    /// Specifies which messages must be handled one at a time, such as those from the same sender. Default: <see cref="MessageOrdering.None"/>.
    /// </summary>
    public MessageOrdering Ordering { get; init; } = MessageOrdering.None;

    internal static HandlerOptions Validate(HandlerOptions? options)
    {
        options ??= Default;
        ArgumentNullException.ThrowIfNull(options.Ordering, nameof(options));
        return options.MaxConcurrency is null or >= 1
            ? options
            : throw new ArgumentOutOfRangeException(
                nameof(options), options.MaxConcurrency, $"{nameof(MaxConcurrency)} must be at least 1, or null for no per-handler limit.");
    }
}
