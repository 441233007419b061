using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Messaging;
using Gossip.Primitives;

namespace Gossip;

/// <summary>The outcome of a message at one target. The numeric values are part of the wire format.</summary>
public enum SendOutcome
{
    /// <summary>A best-effort message was sent, or queued for sending. Whether it arrived is unknown.</summary>
    Sent = 0,

    /// <summary>The handler completed.</summary>
    Handled = 1,

    /// <summary>The message arrived, but the target has no handler for its type.</summary>
    NoHandler = 2,

    /// <summary>The handler threw.</summary>
    Failed = 3,

    /// <summary>The message was not handled. One of the nodes is overloaded or stopping, the target restarted, or the target cannot read the payload.</summary>
    Refused = 4,

    /// <summary>No answer arrived in time. The message may have been handled already, or may be handled later.</summary>
    TimedOut = 5,

    /// <summary>The target is unknown, or could not be reached within the timeout.</summary>
    Unreachable = 6,

    /// <summary>The target left, died or restarted before it answered. The message may have been handled.</summary>
    Left = 7,
}

/// <summary>The outcome of a message at one target.</summary>
/// <param name="Target">The target. If its id is not in the cluster view, the generation is 0.</param>
/// <param name="Outcome">The outcome.</param>
/// <param name="Error">The reason as text, or null when the message succeeded.</param>
public readonly record struct TargetResult(NodeInstance Target, SendOutcome Outcome, string? Error)
{
    /// <summary>The name by which logs, metrics and the tool show the target. See <see cref="NodeId.DisplayName"/>.</summary>
    public string TargetName => Target.Id.DisplayName;

    /// <summary>Whether the outcome is <see cref="SendOutcome.Sent"/> or <see cref="SendOutcome.Handled"/>.</summary>
    public bool Succeeded => Outcome is SendOutcome.Sent or SendOutcome.Handled;

    /// <summary>Computed instead of stored, because programs create, compare and serialize results.</summary>
    internal FailureReason Reason => FailureReasons.Read(Error);
}

/// <summary>The outcomes of a message at all its targets. Immutable, and possibly shared by messages with equal outcomes.</summary>
public sealed class SendResult
{
    internal const string OnlySender = "only the sender does. To reach it too, call IncludingSelf() on the target";

    /// <summary>Creates a result from the outcome at each target.</summary>
    public SendResult(params ImmutableArray<TargetResult> targets)
    {
        Targets = targets.IsDefault ? [] : targets;
        Succeeded = !targets.IsDefaultOrEmpty && targets.All(static target => target.Succeeded);
    }

    /// <summary>The outcome for each target, ordered by node id.</summary>
    public ImmutableArray<TargetResult> Targets { get; }

    /// <summary>Whether the message had no target, so that nothing was sent.</summary>
    public bool IsEmpty => Targets.IsEmpty;

    /// <summary>Whether the result is empty only because a target leaves out the sender. <see cref="Target.IncludingSelf"/> would have reached it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkippedSender { get; init; }

    /// <summary>
    /// Whether the message succeeded at every target. False if there was no target, whereas <c>PublishResult.Succeeded</c> is true without a subscriber.
    /// </summary>
    /// <remarks>For a reliable message from a silo or an Orleans client, true means that each active silo that the target matches has handled it.</remarks>
    public bool Succeeded { get; }

    /// <summary>Throws unless each live target has handled the message, and at least one target has.</summary>
    /// <remarks>Unlike <see cref="Succeeded"/>, this accepts a target that has left, died or restarted, and refuses <see cref="SendOutcome.Sent"/>.</remarks>
    /// <exception cref="GossipSendException">The check failed. The exception message names each live target that may have missed the message.</exception>
    public void EnsureHandled()
    {
        if (SendResultValidator.FindFailure(this) is { } failure)
        {
            throw new GossipSendException(failure);
        }
    }

    /// <summary>Formats the outcome at each target, for people and logs.</summary>
    /// <returns>For example <c>362a2e4f@4833: Handled, 9a1b22c0@4911: NoHandler (no handler for message type 200)</c>.</returns>
    public override string ToString()
    {
        if (SkippedSender)
        {
            return $"no target, because no other member matches: {OnlySender}";
        }

        return IsEmpty ? "no target" : string.Join(", ", Targets.Select(static target => Describe(target.Target, target.Outcome, target.Error)));
    }

    internal TargetResult? FirstFailure => Succeeded || IsEmpty ? null : Targets.First(static target => !target.Succeeded);

    internal static SendResult Empty { get; } = new([]);

    internal static SendResult WithoutSender { get; } = new([]) { SkippedSender = true };

    /// <summary>Starts several sends before it returns, and joins their results in that order.</summary>
    internal static async ValueTask<SendResult> JoinAsync(IEnumerable<ValueTask<SendResult>> sends) =>
        new([.. (await Task.WhenAll(sends.Select(static send => send.AsTask())).ConfigureAwait(false)).SelectMany(static result => result.Targets)]);

    internal static string Describe(NodeInstance target, SendOutcome outcome, string? error) =>
        error is null ? $"{target}: {outcome}" : $"{target}: {outcome} ({UntrustedText.Clean(error)})";
}
