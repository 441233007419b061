using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Clustering.Gossip;

/// <summary>Says that a silo has ended its shutdown, although its row does not show that.</summary>
/// <remarks>
/// The file has one line each for the format, the silo's address, the ticks of its start time, and the SHA-256 hash of the earlier lines. The hash keeps a
/// damaged address from naming another silo. The start time does the same for a later silo at that address, after the clock went back.
/// </remarks>
internal sealed record ShutdownMarker(SiloAddress Silo, long StartTicks)
{
    /// <summary>More than any marker of this format needs.</summary>
    public const int MaxBytes = 512;

    private const string Format = "silo stopped 1";

    public static ShutdownMarker Of(MembershipEntry entry) => new(entry.SiloAddress, entry.StartTime.Ticks);

    /// <summary>Returns null if the bytes are damaged, or have another format.</summary>
    public static ShutdownMarker? Read(ReadOnlySpan<byte> bytes)
    {
        if (Encoding.UTF8.GetString(bytes).Split('\n') is not [Format, var address, var start, var hash, ""] || hash != Hash(address, start))
        {
            return null;
        }

        try
        {
            return new ShutdownMarker(SiloAddress.FromParsableString(address), long.Parse(start, NumberStyles.None, CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }

    public byte[] Write()
    {
        var address = SiloRow.KeyOf(Silo);
        var start = StartTicks.ToString(CultureInfo.InvariantCulture);
        return Encoding.UTF8.GetBytes($"{Format}\n{address}\n{start}\n{Hash(address, start)}\n");
    }

    private static string Hash(string address, string start) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Format}\n{address}\n{start}\n")));
}
