using System.Text;
using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Encodes the hidden table row through which nodes find the register (the value that the voters agree on) for the locks and the store. The row holds the
/// register's identity and its first voters.
/// </summary>
/// <remarks>
/// The row imitates an Orleans silo's entry, because the table's format 1 has no other rows. The data cannot be kept elsewhere. The
/// table also stores operation results for clients that retry, but discards them after four minutes. Gossip is not linearizable, so two nodes that relied on it
/// could each create a register.
/// </remarks>
internal static class CoordinationRow
{
    private const byte RowVersion = 1;
    private const string PlaceholderSiloAddress = "0.0.0.0:0@0";
    private const byte DeadStatus = 6;
    private const int NoSuspicions = -1;

    /// <summary>A start time in the far future, so that no clean-up of dead silos removes the row.</summary>
    private static readonly long StartTime = new DateTime(9999, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;

    public static byte[] Write(RegisterOrigin origin)
    {
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes, Encoding.UTF8))
        {
            WritePrefix(writer);
            writer.Write(Convert.ToBase64String(WireEncoding.Encode(origin, RegisterOrigin.Write)));
            writer.Write(0); // update zone
            writer.Write(0); // fault zone
            writer.Write(StartTime);
            writer.Write(StartTime); // last heartbeat
        }

        return bytes.ToArray();
    }

    /// <summary>Reads the row. Returns null if the bytes are not in this row's format.</summary>
    public static RegisterOrigin? Read(ReadOnlySpan<byte> row)
    {
        using var prefix = new MemoryStream();
        using var writer = new BinaryWriter(prefix, Encoding.UTF8);
        WritePrefix(writer);
        if (!row.StartsWith(prefix.ToArray()))
        {
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(row[(int)prefix.Length..].ToArray()), Encoding.UTF8);
        try
        {
            return RegisterOrigin.TryRead(Convert.FromBase64String(reader.ReadString()), out var origin) ? origin : null;
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException or IOException)
        {
            return null;
        }
    }

    /// <summary>Writes the fields of a silo's entry that precede the role name. The role name holds the register's data, in Base64.</summary>
    private static void WritePrefix(BinaryWriter writer)
    {
        writer.Write(RowVersion);
        writer.Write(PlaceholderSiloAddress);
        writer.Write(DeadStatus);
        writer.Write(NoSuspicions);
        writer.Write(0); // proxy port
        writer.Write(true); // host name
        writer.Write("");
        writer.Write(true); // silo name
        writer.Write("locks and store");
        writer.Write(true); // role name
    }
}
