using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Gossip.Behaviour;

/// <summary>
/// Makes classes internal in a copy of a test assembly. xUnit loads all public classes, and runs no test at all if one of them has a field of an internal
/// struct that the later library has renamed.
/// </summary>
internal static class HiddenClasses
{
    public static void WriteCopy(string assembly, string copy, IEnumerable<Type> hidden)
    {
        var bytes = File.ReadAllBytes(assembly);
        using var image = new PEReader(File.OpenRead(assembly));
        var metadata = image.GetMetadataReader();
        var table = image.PEHeaders.MetadataStartOffset + metadata.GetTableMetadataOffset(TableIndex.TypeDef);
        foreach (var type in hidden.Where(static type => !type.IsNested))
        {
            // A row begins with the type's flags, lowest byte first (ECMA-335, II.22.37).
            var row = MetadataTokens.GetRowNumber(MetadataTokens.EntityHandle(type.MetadataToken));
            var flags = table + ((row - 1) * metadata.GetTableRowSize(TableIndex.TypeDef));
            bytes[flags] = (byte)(bytes[flags] & ~(int)TypeAttributes.VisibilityMask);
        }

        File.WriteAllBytes(copy, bytes);
    }
}
