using System.Text;
using Gossip.Agreement;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Encodes the hidden table row through which nodes find the register (the value that the voters agree on) for the locks and the store. The row holds the
/// register's identity and its first voters. Silos that run an older library version do not hide the row, and read it as a dead silo.
/// </summary>
/// <remarks>
/// The row imitates an Orleans silo's entry, because nodes of version 0.1.0 must preserve its data without understanding it. Those nodes would drop a new field
/// of the table, and could not replay a new kind of change. They would also fail on a row that is not a silo's entry. The data cannot be kept elsewhere. The
/// table also stores operation results for clients that retry, but discards them after four minutes. Gossip is not linearizable, so two nodes that relied on it
/// could each create a register.
/// </remarks>
internal static class CoordinationRow
{
    private const int LineageField = 1;
    private const int ConfigurationField = 2;

    private const byte RowVersion = 1;
    private const string NoSilo = "0.0.0.0:0@0";
    private const byte Dead = 6;
    private const int NoSuspicions = -1;

    /// <summary>A start time in the far future, so that no clean-up of dead silos removes the row.</summary>
    private static readonly long StartTime = new DateTime(9999, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;

    public static byte[] Write(RegisterOrigin origin)
    {
        using var bytes = new MemoryStream();
        using (var to = new BinaryWriter(bytes, Encoding.UTF8))
        {
            WriteStart(to);
            to.Write(Convert.ToBase64String(Encode(origin)));
            to.Write(0); // update zone
            to.Write(0); // fault zone
            to.Write(StartTime);
            to.Write(StartTime); // last heartbeat
        }

        return bytes.ToArray();
    }

    /// <summary>Reads the row. Returns null if the bytes are not in this row's format.</summary>
    public static RegisterOrigin? Read(ReadOnlySpan<byte> row)
    {
        using var start = new MemoryStream();
        using var to = new BinaryWriter(start, Encoding.UTF8);
        WriteStart(to);
        if (!row.StartsWith(start.ToArray()))
        {
            return null;
        }

        using var from = new BinaryReader(new MemoryStream(row[(int)start.Length..].ToArray()), Encoding.UTF8);
        try
        {
            return Decode(Convert.FromBase64String(from.ReadString()));
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException or IOException)
        {
            return null;
        }
    }

    /// <summary>Writes the fields of a silo's entry that precede the role name. The role name holds the register's data, in Base64.</summary>
    private static void WriteStart(BinaryWriter to)
    {
        to.Write(RowVersion);
        to.Write(NoSilo);
        to.Write(Dead);
        to.Write(NoSuspicions);
        to.Write(0); // proxy port
        to.Write(true); // host name
        to.Write("");
        to.Write(true); // silo name
        to.Write("locks and store");
        to.Write(true); // role name
    }

    private static byte[] Encode(RegisterOrigin origin) => WireEncoding.Encode(origin, static (ref WireWriter writer, RegisterOrigin item) =>
    {
        AgreementFields.Write(ref writer, LineageField, item.Lineage);
        AgreementFields.Write(ref writer, ConfigurationField, item.Configuration);
    });

    private static RegisterOrigin? Decode(ReadOnlySpan<byte> bytes)
    {
        var lineage = default(Lineage);
        Configuration? configuration = null;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            good = reader.Field switch
            {
                LineageField => AgreementFields.TryReadLineage(reader.Bytes, out lineage),
                ConfigurationField => AgreementFields.TryReadConfiguration(reader.Bytes, out configuration),
                _ => true,
            };
        }

        return good && !reader.Malformed && !lineage.IsNone && configuration is not null ? new RegisterOrigin(lineage, configuration) : null;
    }
}
