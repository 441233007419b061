namespace Gossip.Topics;

/// <summary>The part of a subscription that other members know: the pattern, and the queue group if there is one.</summary>
internal readonly record struct Interest(string Pattern, string? Group);

/// <summary>The change from one version of a node's subscriptions to the next.</summary>
internal readonly record struct InterestChange(Interest Interest, bool IsWithdrawn);

/// <summary>How much of a node's subscriptions another node has.</summary>
/// <param name="Version">The latest version that it has completely, or 0.</param>
/// <param name="ListVersion">The version of the list of which it has only the first pages, or 0.</param>
/// <param name="ListOffset">The number of entries that it has of that list.</param>
internal readonly record struct InterestPosition(ulong Version, ulong ListVersion = 0, int ListOffset = 0);

/// <summary>One payload of the exchange: consecutive changes, a part of the list of all subscriptions, or only a version.</summary>
/// <param name="Version">The version of the list, or the version that the last change produced. Each change increments the version by one.</param>
/// <param name="Entries">The entries of the list, or the changes with the oldest first.</param>
internal sealed record InterestPage(ulong Version, InterestChange[] Entries)
{
    /// <summary>Whether the entries are changes.</summary>
    public bool IsChanges { get; init; }

    /// <summary>The number of entries of the list before this page.</summary>
    public int Offset { get; init; }

    /// <summary>Whether the list continues after this page.</summary>
    public bool HasMore { get; init; }

    /// <summary>What the sender has of the receiver's subscriptions. Nodes that read no pages never send it.</summary>
    public InterestPosition? Position { get; init; }

    public static InterestPage List(ulong version, IEnumerable<Interest> interests) =>
        new(version, [.. interests.Select(static interest => new InterestChange(interest, IsWithdrawn: false))]);
}
