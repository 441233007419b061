using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Gossip.Node;

/// <summary>Tells whether nodes with addresses of their own run on one machine. Only Linux shows that.</summary>
internal static class KernelId
{
    private const string BootId = "/proc/sys/kernel/random/boot_id";

    /// <summary>Gets a hash of the boot id, which a kernel's containers share. Zero if there is none.</summary>
    public static ulong Read()
    {
        try
        {
            return OperatingSystem.IsLinux() ? BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(File.ReadAllBytes(BootId))) : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0; // a sandbox may hide it
        }
    }
}
