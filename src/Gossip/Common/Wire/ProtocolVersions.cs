namespace Gossip.Wire;

/// <summary>The range of wire protocol versions that a node can read. Two nodes compare theirs at a join.</summary>
internal readonly record struct ProtocolVersions(byte Min, byte Max)
{
    public static ProtocolVersions Supported { get; } = new(PacketHeader.CurrentVersion, PacketHeader.CurrentVersion);

    public bool Overlaps(ProtocolVersions other) => Math.Max(Min, other.Min) <= Math.Min(Max, other.Max);

    public override string ToString() => Min == Max ? $"{Max}" : $"{Min} to {Max}";
}
