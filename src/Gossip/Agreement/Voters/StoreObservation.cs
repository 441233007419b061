using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>
/// A node's observation of another node's store. Each store counts how often it was opened. So if two processes open it with the same number, one of
/// them uses a copy.
/// </summary>
/// <param name="Store">The store.</param>
/// <param name="Boots">The highest observed number of times that it was opened.</param>
/// <param name="Process">The process that opened the store with that number.</param>
/// <param name="IsAlternating">Whether another process was seen later with the same or a lower number, so that there are two copies.</param>
internal readonly record struct StoreObservation(Guid Store, long Boots, ulong Process, bool IsAlternating = false)
{
    private const int StoreField = 1;
    private const int BootsField = 2;
    private const int ProcessField = 3;
    private const int AlternatesField = 4;

    /// <summary>Combines this observation with a later one.</summary>
    public StoreObservation And(StoreObservation later) =>
        later.Store != Store ? later
        : later.Boots > Boots ? later with { IsAlternating = IsAlternating }
        : later.Process != Process ? this with { IsAlternating = true }
        : this;

    /// <summary>Whether a process must not vote with the store, because another process opened a copy later or with the same number.</summary>
    public bool Refutes(Guid store, long boots, ulong process) => store == Store && (IsAlternating || Boots > boots || (Boots == boots && Process != process));

    public void Write(ref WireWriter writer, int field)
    {
        var mark = writer.Begin(field);
        AgreementFields.Write(ref writer, StoreField, Store);
        writer.Number(BootsField, (ulong)Boots);
        writer.Number(ProcessField, Process);
        writer.Flag(AlternatesField, IsAlternating);
        writer.End(mark);
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, out StoreObservation observation)
    {
        Guid store = default;
        ulong boots = 0, process = 0;
        var isAlternating = false;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case StoreField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out store);
                    break;
                case BootsField:
                    reader.Read(ref boots);
                    break;
                case ProcessField:
                    reader.Read(ref process);
                    break;
                case AlternatesField:
                    reader.Read(ref isAlternating);
                    break;
            }
        }

        observation = new StoreObservation(store, (long)boots, process, isAlternating);
        return good && !reader.Malformed && boots <= long.MaxValue;
    }
}
