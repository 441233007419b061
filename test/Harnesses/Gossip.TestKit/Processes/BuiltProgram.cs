using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests;

/// <summary>Finds the programs that were built with the running tests.</summary>
internal static class BuiltProgram
{
    public static string OfSilos => Find("test/Programs", "Gossip.SiloProgram");

    /// <summary>Gets the assembly of a project in a folder of the repository.</summary>
    public static string Find(string folder, string project)
    {
        var output = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory)); // bin/CONFIGURATION/FRAMEWORK
        var program = Path.Combine(RepositoryFile.Folder, folder, project, "bin", output.Parent!.Name, output.Name, $"{project}.dll");
        Assert.True(File.Exists(program), $"{project} is not built. Build the tests with GOSSIP_LONG_TESTS=1.");
        return program;
    }
}
