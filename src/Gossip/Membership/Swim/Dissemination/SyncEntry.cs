using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The version numbers that one side of a view exchange has for a member's state and metadata entries. It does not contain the data itself. In a
/// <see cref="MessageKind.SyncWant"/> message, an entry requests anything newer.
/// </summary>
[WireMessage(IsDescribed = true)]
internal partial struct SyncEntry
{
    [Field(1, Generation = 2, IsRequired = true)]
    public NodeInstance Subject { get; set; }

    [Field(3)]
    public ulong Incarnation { get; set; }

    [Field(4)]
    public MemberState State { get; set; }

    public MetadataPosition Metadata { get; set; }

    [Field(5, IsFixed = true, IsOptional = true)]
    private ulong FactsVersion { readonly get => Metadata.Version; init => Metadata = Metadata with { Version = value }; }

    [Field(6, IsFixed = true, IsOptional = true)]
    private ulong FactsFloor { readonly get => Metadata.Floor; init => Metadata = Metadata with { Floor = value }; }

    private readonly (ulong Generation, ulong Incarnation, int State) Rank => (Subject.Generation, Incarnation, ViewDigest.Rank(State));

    public static SyncEntry Of(Member member) => new()
    {
        Subject = member.Instance,
        Incarnation = member.Incarnation,
        State = member.State,
        Metadata = member.Metadata.Position,
    };

    public readonly void Write(ref WireWriter writer, int field) => Write(ref writer, field, this);

    /// <summary>Whether this entry has a newer state for the member than <paramref name="other"/>.</summary>
    public readonly bool HasNewerStateThan(in SyncEntry other) => Rank.CompareTo(other.Rank) > 0;

    public readonly bool HasNewerMetadataThan(in SyncEntry other) =>
        Subject.Generation == other.Subject.Generation
            ? Metadata.Version > other.Metadata.Version
            : Subject.Generation > other.Subject.Generation && Metadata.Version != 0;
}
