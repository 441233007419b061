using System.Text;
using System.Text.Json.Serialization;
using Gossip.Tables;

namespace Gossip.Silos;

/// <summary>An Orleans silo, as its row in the table describes it. The Orleans provider's <c>SiloRow</c> writes the format.</summary>
/// <param name="Name">The name in the row, or null if that is unreadable. Without a row it is the node's name, on which released programs rely.</param>
/// <param name="Status">A name of Orleans' <c>SiloStatus</c>, gossip's <c>Suspect</c>, or <c>Unreadable</c> for a damaged row or a later format.</param>
/// <param name="Address">The silo's address, as Orleans writes it: with its port and generation.</param>
/// <param name="GatewayPort">The port for Orleans clients, or 0.</param>
/// <param name="Host">The name of the silo's machine.</param>
/// <param name="Started">The time at which the silo started.</param>
internal sealed record SiloEntry(string? Name, string Status, string Address, int? GatewayPort, string? Host, DateTimeOffset? Started)
{
    private const byte Version = 1;

    private static readonly string[] Statuses = ["None", "Created", "Joining", "Active", "ShuttingDown", "Stopping", "Dead"];

    /// <summary>The name of the silo's node, which all other commands show and accept. Null if gossip does not know the silo.</summary>
    public string? Node { get; init; }

    /// <summary>The text <c>cordoned</c>, <c>draining</c> or <c>drained</c>. Null if no cordon is known, or the silo is dead.</summary>
    public string? Cordon { get; init; }

    /// <summary>Whether the silo may have a cordon that gossip does not show. Released programs take any text in <see cref="Cordon"/> for a cordon.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsCordonUnknown { get; init; }

    /// <summary>The name that Orleans has for the silo. Null if the row is unreadable, or if the silo has no row and has announced no name.</summary>
    public string? SiloName { get; init; }

    /// <summary>The sentence about a <see cref="SilentSilo"/>, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Silence { get; init; }

    public static IEnumerable<SiloEntry> ReadAll(TableSnapshot table) => table.Rows.Select(static row => Read(row.Key, row.Value)).OfType<SiloEntry>();

    /// <summary>Reads a row. Returns null if it describes no silo.</summary>
    public static SiloEntry? Read(string key, ReadOnlyMemory<byte> row)
    {
        if (!LibraryRows.IsSilo(key, row.Span))
        {
            return null;
        }

        var unreadable = new SiloEntry(null, "Unreadable", key, null, null, null);
        try
        {
            using var reader = new BinaryReader(new ReadOnlyMemoryStream(row), Encoding.UTF8);
            return reader.ReadByte() == Version ? ReadFields(key, reader) : unreadable;
        }
        catch (Exception e) when (e is IOException or FormatException or ArgumentException)
        {
            return unreadable;
        }
    }

    private static SiloEntry ReadFields(string key, BinaryReader reader)
    {
        reader.ReadString(); // the key
        var status = reader.ReadByte();
        for (var suspicions = reader.ReadInt32(); suspicions > 0; suspicions--)
        {
            reader.ReadString(); // the suspecting silo
            reader.ReadInt64(); // the time of its vote
        }

        var gatewayPort = reader.ReadInt32();
        var host = ReadText();
        var name = ReadText();
        ReadText(); // the role
        reader.ReadInt32(); // the two zones
        reader.ReadInt32();
        var started = new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero);
        return new(name, Statuses.ElementAtOrDefault(status) ?? $"{status}", key, gatewayPort, host, started) { SiloName = name };

        string? ReadText() => reader.ReadBoolean() ? reader.ReadString() : null;
    }
}
