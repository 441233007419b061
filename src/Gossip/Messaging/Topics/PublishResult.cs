using System.Collections.Immutable;

namespace Gossip;

/// <summary>The outcome of a publication at one subscriber: a node with subscriptions outside queue groups, or the chosen node of a queue group.</summary>
/// <param name="Target">The node.</param>
/// <param name="QueueGroup">The queue group, or null.</param>
/// <param name="Outcome">The outcome. With several subscriptions on one node, it is a success only if all of them handled the publication.</param>
/// <param name="Error">The reason as text, or null on success.</param>
public readonly record struct PublishedTarget(NodeInstance Target, string? QueueGroup, SendOutcome Outcome, string? Error)
{
    /// <summary>Whether the outcome is <see cref="SendOutcome.Sent"/> or <see cref="SendOutcome.Handled"/>.</summary>
    public bool Succeeded => Outcome is SendOutcome.Sent or SendOutcome.Handled;
}

/// <summary>The outcomes of a publication at all its subscribers.</summary>
public sealed class PublishResult
{
    internal PublishResult(ImmutableArray<PublishedTarget> targets) => Targets = targets;

    /// <summary>The outcomes: first one for each node with subscriptions outside queue groups, ordered by identity, then one for each queue group.</summary>
    public ImmutableArray<PublishedTarget> Targets { get; }

    /// <summary>Whether the topic has no subscribers.</summary>
    public bool IsEmpty => Targets.IsEmpty;

    /// <summary>Whether the publication succeeded at every subscriber. True without subscribers.</summary>
    public bool Succeeded => Targets.All(static target => target.Succeeded);

    /// <summary>Formats the outcome at each subscriber, for people and logs.</summary>
    /// <returns>The text, in the form of <see cref="SendResult.ToString"/>.</returns>
    public override string ToString() => IsEmpty ? "no subscriber" : string.Join(", ", Targets.Select(static target => SendResult.Describe(target.Target, target.Outcome, target.Error)));

    internal static PublishResult Empty { get; } = new([]);
}
