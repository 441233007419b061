using System.IO.Compression;
using Gossip.Tests.Wire;

namespace Gossip.Tests.Compatibility;

/// <summary>A file in <c>Released</c> whose lines each have the name of a file and its bytes, compressed with Brotli and in Base64.</summary>
internal static class PackedDirectory
{
    public static void Unpack(string name, DirectoryInfo directory)
    {
        foreach (var line in File.ReadLines(Path.Combine(RepositoryFile.Folder, "test", "Gossip.Tests", "Compatibility", "Released", name)))
        {
            var words = line.Split(' ');
            var file = new FileInfo(Path.Combine(directory.FullName, words[0]));
            file.Directory!.Create();
            using var packed = new BrotliStream(new MemoryStream(Convert.FromBase64String(words[1])), CompressionMode.Decompress);
            using var unpacked = file.Create();
            packed.CopyTo(unpacked);
        }
    }
}
