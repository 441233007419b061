using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>
/// One node's observation of another node's store, used to detect copied data directories. Each store counts how often it has been opened. If two processes
/// report the same count for the same store, one of them is using a copy.
/// </summary>
/// <param name="Store">The store.</param>
/// <param name="OpenCount">The highest open count that has been seen for the store.</param>
/// <param name="Generation">The generation of the process that reported that count.</param>
/// <param name="IsDuplicated">Whether a different process later reported the same or a lower count, which proves that there are two copies.</param>
internal readonly record struct StoreObservation(Guid Store, long OpenCount, ulong Generation, bool IsDuplicated = false)
{
    private const int StoreField = 1;
    private const int OpenCountField = 2;
    private const int GenerationField = 3;
    private const int DuplicatedField = 4;

    /// <summary>Combines this observation with a later one.</summary>
    public StoreObservation Merge(StoreObservation later) =>
        later.Store != Store ? later
        : later.OpenCount > OpenCount ? later with { IsDuplicated = IsDuplicated }
        : later.Generation != Generation ? this with { IsDuplicated = true }
        : this;

    /// <summary>
    /// Whether this observation shows that the given process must not vote with its store, because another copy of the store has been in use.
    /// </summary>
    public bool ProvesOutdated(Guid store, long openCount, ulong generation) =>
        store == Store && (IsDuplicated || OpenCount > openCount || (OpenCount == openCount && Generation != generation));

    public void Write(ref WireWriter writer, int field)
    {
        var mark = writer.Begin(field);
        AgreementFields.Write(ref writer, StoreField, Store);
        writer.Number(OpenCountField, (ulong)OpenCount);
        writer.Number(GenerationField, Generation);
        writer.Flag(DuplicatedField, IsDuplicated);
        writer.End(mark);
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, out StoreObservation observation)
    {
        Guid store = default;
        ulong openCount = 0, generation = 0;
        var isDuplicated = false;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case StoreField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out store);
                    break;
                case OpenCountField:
                    reader.Read(ref openCount);
                    break;
                case GenerationField:
                    reader.Read(ref generation);
                    break;
                case DuplicatedField:
                    reader.Read(ref isDuplicated);
                    break;
            }
        }

        observation = new StoreObservation(store, (long)openCount, generation, isDuplicated);
        return good && !reader.Malformed && openCount <= long.MaxValue;
    }
}
