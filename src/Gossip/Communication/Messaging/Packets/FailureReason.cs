using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>The reasons for a failure on which a sender acts. An answer has the number beside its text, so the numbers never change.</summary>
internal enum FailureReason
{
    /// <summary>No failure, or one whose text is only for people.</summary>
    Other = 0,

    Stopping = 1,

    /// <summary>The message was addressed to another generation of its target.</summary>
    Restarted = 2,

    /// <summary>Its timeout passed in the handler's queue.</summary>
    Expired = 3,

    /// <summary>A limit for the application's messages was reached, at the sender or at the target.</summary>
    Overloaded = 4,

    /// <summary>The target's queue for the library's own requests is full. It empties quickly, so a part of a large message is sent again.</summary>
    LibraryBusy = 5,

    /// <summary>A codec or compressor is missing. A retry cannot succeed until it is added.</summary>
    UnknownEncoding = 6,

    TooLarge = 7,

    /// <summary>The member cannot reach the client that handles a request to a topic.</summary>
    ClientUnreachable = 8,

    /// <summary>That client has got the request, and is gone.</summary>
    ClientLeft = 9,

    /// <inheritdoc cref="Answer.SenderForgotten"/>
    SenderForgotten = 10,

    /// <inheritdoc cref="Silos.SilentSilo"/>
    SilentSilo = 11,

    /// <summary>The message was for a leader, and its receiver does not lead.</summary>
    NotLeader = 12,

    /// <inheritdoc cref="UnreadableMessage"/>
    Unreadable = 13,
}

/// <summary>The only code that reads the text of a failure. 0.14 sends no number, and reads these texts, so they must not change.</summary>
internal static class FailureReasons
{
    public static FailureReason Read(string? text) => text switch
    {
        null => FailureReason.Other,
        Refusal.Stopping => FailureReason.Stopping,
        Refusal.WrongGeneration => FailureReason.Restarted,
        Refusal.NotLeader => FailureReason.NotLeader,
        Refusal.Expired => FailureReason.Expired,
        Refusal.Overloaded => FailureReason.LibraryBusy,
        Refusal.SenderForgotten => FailureReason.SenderForgotten,
        Refusal.ClientUnreachable => FailureReason.ClientUnreachable,
        Refusal.ClientLeft => FailureReason.ClientLeft,
        _ when text.StartsWith(Refusal.Overloaded, StringComparison.Ordinal) => FailureReason.Overloaded,
        _ when text.StartsWith(Refusal.UnknownCodecPrefix, StringComparison.Ordinal) => FailureReason.UnknownEncoding,
        _ when text.StartsWith(Refusal.UnknownCompressionPrefix, StringComparison.Ordinal) => FailureReason.UnknownEncoding,
        _ when text.StartsWith(Refusal.TooLargePrefix, StringComparison.Ordinal) => FailureReason.TooLarge,
        _ when text.Contains(SilentSilo.Mark, StringComparison.Ordinal) => FailureReason.SilentSilo,
        _ when text.Contains(UnreadableMessage.Mark, StringComparison.Ordinal) => FailureReason.Unreadable,
        _ => FailureReason.Other,
    };

    /// <summary>
    /// Whether a refusal proves that no handler ran. Some refusals concern the reply.
    /// </summary>
    public static bool IsBeforeHandling(this FailureReason reason) =>
        reason is FailureReason.Stopping or FailureReason.Restarted or FailureReason.Expired or FailureReason.Overloaded or FailureReason.LibraryBusy;
}
