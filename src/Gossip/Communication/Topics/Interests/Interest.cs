using System.Text;
using Gossip.Wire;

namespace Gossip.Topics;

/// <summary>The part of a subscription that other members know: the pattern, and the queue group if there is one.</summary>
internal readonly record struct Interest([Field(1, MaxBytes = TopicLimits.MaxTopicBytes, AllowsInvalidText = true)] string Pattern, [Field(2)] string? Group)
{
    public static void WriteGroup(ref WireWriter writer, int field, string group) => writer.Text(field, group);

    public static bool TryReadGroup(ReadOnlySpan<byte> bytes, out string? group)
    {
        group = bytes.Length is > 0 and <= TopicLimits.MaxGroupBytes ? Encoding.UTF8.GetString(bytes) : null;
        return group is not null;
    }
}

/// <summary>The change from one version of a node's subscriptions to the next.</summary>
[WireMessage(IsDescribed = true)]
internal readonly partial record struct InterestChange([Inline] Interest Interest, [Field(3)] bool IsWithdrawn)
{
    private bool IsWellFormed() => TopicSyntax.FindError(Interest.Pattern, isPattern: true, out _) is null;
}

/// <summary>How much of a node's subscriptions another node has.</summary>
/// <param name="Version">The latest version that it has completely, or 0.</param>
/// <param name="ListVersion">The version of the list of which it has only the first pages, or 0.</param>
/// <param name="ListOffset">The number of entries that it has of that list.</param>
[WireMessage(IsDescribed = true)]
internal readonly partial record struct InterestPosition([Field(1)] ulong Version, [Field(2)] ulong ListVersion = 0, [Field(3)] int ListOffset = 0);

/// <summary>One payload of the exchange: consecutive changes, a part of the list of all subscriptions, or only a version.</summary>
/// <param name="Version">The version of the list, or the version that the last change produced. Each change increments the version by one.</param>
/// <param name="Entries">The entries of the list, or the changes with the oldest first.</param>
[WireMessage(IsDescribed = true)]
internal sealed partial record InterestPage([Field(1)] ulong Version, InterestChange[] Entries)
{
    /// <summary>Whether the entries are changes.</summary>
    [Field(3)]
    public bool IsChanges { get; init; }

    /// <summary>The number of entries of the list before this page.</summary>
    [Field(4)]
    public int Offset { get; init; }

    /// <summary>Whether the list continues after this page.</summary>
    [Field(5)]
    public bool HasMore { get; init; }

    /// <summary>What the sender has of the receiver's subscriptions. Nodes that read no pages never send it.</summary>
    [Field(6)]
    public InterestPosition? Position { get; init; }

    [Field(2, MaxCount = TopicLimits.MaxPageEntries)]
    private IEnumerable<InterestChange> EncodedEntries { get => Entries; init => Entries = [.. value]; }

    public static InterestPage List(ulong version, IEnumerable<Interest> interests) =>
        new(version, [.. interests.Select(static interest => new InterestChange(interest, IsWithdrawn: false))]);

    private static void WritePosition(ref WireWriter writer, int field, InterestPosition? position) =>
        InterestPosition.Write(ref writer, field, position.GetValueOrDefault());

    private static bool TryReadPosition(ReadOnlySpan<byte> bytes, out InterestPosition? position)
    {
        position = InterestPosition.TryRead(bytes, out var read) ? read : null;
        return position is not null;
    }

    private bool IsWellFormed() => Offset <= TopicLimits.MaxSubscriptions - Entries.Length;
}
