using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The answer to a <see cref="StoreQuery"/>, or one page of it.</summary>
/// <param name="Version">The version of the state that answered.</param>
/// <param name="Clock">The <see cref="CoordinationState.Clock"/> of that state.</param>
/// <param name="Register">The incarnation of its register.</param>
[WireMessage]
internal sealed partial record StoreQueryResult(
    [Field(1)] long Version, [Field(2, Max = CoordinationLimits.MaxNumber)] TimeSpan Clock, [Field(3, IsOptional = true)] Guid Register)
{
    /// <summary>The entries, in ordinal order of their keys.</summary>
    [Field(4)]
    public ImmutableArray<StoredEntry> Entries { get; init; } = [];

    /// <summary>The changes, oldest first.</summary>
    public ImmutableArray<StoredChange> Changes { get; init; } = [];

    /// <summary>The holders, by name and then by fencing token.</summary>
    public ImmutableArray<LockHolder> Holders { get; init; } = [];

    /// <summary>Whether the question asked for changes that are not known, so that the answer has the current entries.</summary>
    [Field(7)]
    public bool ReplacesChanges { get; init; }

    /// <summary>The question for the next page, or null if this is the last one.</summary>
    [Field(8)]
    public StoreQuery? Next { get; init; }

    /// <summary>For <see cref="ReadKind.Summary"/>: what has changed, or null if that is not known.</summary>
    [Field(9)]
    public ChangeSummary? Summary { get; init; }

    /// <summary>Whether entries may have expired while the voters were down. A round of the coordinator removes them.</summary>
    [Field(10)]
    public bool NeedsRound { get; init; }

    [Field(5)]
    private IEnumerable<(bool IsCurrent, StoredChange Change)> EncodedChanges
    {
        get => Changes.Select(static change => (false, change));
        init => Changes = [.. value.Select(static item => item.Change)];
    }

    [Field(6)]
    private IEnumerable<EncodedHolder> EncodedHolders
    {
        get => Holders.Select(static holder => new EncodedHolder(holder.Name, holder.Node, holder.Address, holder.Token, holder.IsShared));
        init => Holders = [.. value.Select(static holder => new LockHolder(holder.Name, holder.Node, holder.Address, holder.Token, holder.IsShared))];
    }

    /// <summary>Joins the pages of one answer.</summary>
    public static StoreQueryResult Join(List<StoreQueryResult> pages) => pages.Count == 1 ? pages[0] : pages[^1] with
    {
        Entries = [.. pages.SelectMany(static page => page.Entries)],
        Changes = [.. pages.SelectMany(static page => page.Changes)],
        Holders = [.. pages.SelectMany(static page => page.Holders)],
        ReplacesChanges = pages.Exists(static page => page.ReplacesChanges),
    };

    public byte[] Encode() => WireEncoding.Encode(this, Write);
}

/// <summary>The encoding of a <see cref="LockHolder"/>.</summary>
[WireMessage]
internal readonly partial record struct EncodedHolder(
    [Field(1, MaxBytes = CoordinationLimits.MaxNameBytes)] string Name,
    [Field(2)] NodeInstance Node,
    [Field(3, MaxBytes = CoordinationLimits.MaxNameBytes)] string Address,
    [Field(4)] long Token,
    [Field(5)] bool IsShared);
