namespace Gossip.Agreement;

/// <summary>The first content of a successor.</summary>
/// <param name="Sessions">The results that clients of the lost register may still request, so that a repeated request gets its original result.</param>
/// <param name="Body">The change that copies the saved state into the empty one.</param>
/// <param name="Source">The origin of the state, as text.</param>
internal sealed record SuccessorContent(Sessions Sessions, ReadOnlyMemory<byte> Body, string Source)
{
    /// <summary>Gets the first change of the successor. Its identity comes from the new incarnation, because it has no client.</summary>
    public Change Change(Lineage lineage)
    {
        Span<byte> bytes = stackalloc byte[AgreementFields.GuidSize];
        lineage.Incarnation.TryWriteBytes(bytes, bigEndian: true, out _);
        return new Change(new ChangeId(new NodeInstance(NodeId.Read(bytes), 1), 1), 1, Body);
    }
}
