using System.Collections.Immutable;

namespace Gossip;

/// <summary>
/// The outcome of a publication at one subscriber. A subscriber is either a node that subscribes without a queue group, or the node chosen for a
/// queue group.
/// </summary>
/// <param name="Target">The node.</param>
/// <param name="QueueGroup">The queue group, or null.</param>
/// <param name="Outcome">The outcome. With several subscriptions on one node, it is a success only if all of them handled the publication.</param>
/// <param name="Error">A description of the failure, or null on success.</param>
public readonly record struct PublishedTarget(NodeInstance Target, string? QueueGroup, SendOutcome Outcome, string? Error)
{
    /// <summary>The name by which logs, metrics and the tool show the target. See <see cref="NodeId.DisplayName"/>.</summary>
    public string TargetName => Target.Id.DisplayName;

    /// <summary>Whether the outcome is <see cref="SendOutcome.Sent"/> or <see cref="SendOutcome.Handled"/>.</summary>
    public bool Succeeded => Outcome is SendOutcome.Sent or SendOutcome.Handled;
}

/// <summary>The outcomes of a publication at all its subscribers.</summary>
public sealed class PublishResult
{
    /// <summary>Creates a result from the outcome at each subscriber.</summary>
    public PublishResult(params ImmutableArray<PublishedTarget> targets) =>
        (Targets, Succeeded) = targets.IsDefault ? ([], true) : (targets, targets.All(static target => target.Succeeded));

    /// <summary>
    /// The outcomes. The nodes that subscribe without a queue group come first, ordered by node id. One outcome for each queue group follows.
    /// </summary>
    public ImmutableArray<PublishedTarget> Targets { get; }

    /// <summary>Whether the topic has no subscribers.</summary>
    public bool IsEmpty => Targets.IsEmpty;

    /// <summary>
    /// Whether the publication succeeded at every subscriber. True if there was no subscriber, whereas <see cref="SendResult.Succeeded"/> is false without a
    /// target.
    /// </summary>
    public bool Succeeded { get; }

    /// <summary>Formats the outcome at each subscriber, for display and logging.</summary>
    /// <returns>The text, in the same format as <see cref="SendResult.ToString"/>.</returns>
    public override string ToString() =>
        IsEmpty ? "no subscriber" : string.Join(", ", Targets.Select(static target => SendResult.Describe(target.Target, target.Outcome, target.Error)));

    internal static PublishResult Empty { get; } = new([]);
}
