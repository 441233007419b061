using Gossip.Tests;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>Builds a small project with the repository's settings. The compiler, an analyzer and a rule of style each object to its code.</summary>
[Real]
[Full]
public sealed class StrictBuildTests(Workshop workshop) : IClassFixture<Workshop>
{
    private const string UnusedVariable = "CS0219";
    private const string GeneralException = "CA2201";
    private const string MissingModifier = "IDE0040";

    private const string Code = """
        namespace Flawed;

        static class Flaws
        {
            public static void Show()
            {
                var unused = 1;
                throw new Exception();
            }
        }
        """;

    [Theory]
    [InlineData("-p:Configuration=Debug")]
    [InlineData("-p:Configuration=Release")]
    [InlineData("-p:BuildingInsideVisualStudio=true")]
    public async Task Build_of_a_user_runs_no_analyzer_and_survives_a_warning(string setting)
    {
        var (exitCode, output) = await workshop.TrySdkAsync(CreateProject(), "build", setting);

        Assert.True(exitCode == 0, output);
        Assert.Contains($"warning {UnusedVariable}", output, StringComparison.Ordinal);
        Assert.DoesNotContain(GeneralException, output, StringComparison.Ordinal);
        Assert.DoesNotContain(MissingModifier, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Strict_build_refuses_code_that_a_plain_build_has_compiled()
    {
        var folder = CreateProject();
        var plain = await workshop.TrySdkAsync(folder, "build");
        Assert.True(plain.ExitCode == 0, plain.Output);

        var (exitCode, output) = await workshop.TrySdkAsync(folder, "build", "-p:GossipStrict=true");

        Assert.NotEqual(0, exitCode);
        Assert.Contains($"error {UnusedVariable}", output, StringComparison.Ordinal);
        Assert.Contains($"error {GeneralException}", output, StringComparison.Ordinal);
        Assert.Contains($"error {MissingModifier}", output, StringComparison.Ordinal);
    }

    /// <summary>Editors take their rules from the compiler's arguments in a design-time build.</summary>
    [Fact]
    public async Task Editor_gets_the_analyzers_and_warnings_as_errors()
    {
        string[] designTime = ["-t:Compile", "-p:DesignTimeBuild=true", "-p:SkipCompilerExecution=true", "-p:ProvideCommandLineArgs=true"];

        var (exitCode, output) = await workshop.TrySdkAsync(CreateProject(), ["build", .. designTime, "-getItem:CscCommandLineArgs"]);

        Assert.True(exitCode == 0, output);
        Assert.Matches(@"""/warnaserror(\+|\\u002B)""", output);
        Assert.Contains("NetAnalyzers.dll", output, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"/skipanalyzers(\+|\\u002B)", output);
    }

    [Fact]
    public void Checks_build_strictly() =>
        Assert.Matches(@"dotnet build Orleans\.Gossip\.sln .*-p:GossipStrict=true", File.ReadAllText(Path.Combine(Build.Checkout, ".ci", "stages")));

    private string CreateProject()
    {
        var folder = workshop.NewFolder();
        foreach (var settings in new[] { "Directory.Build.props", "Build.globalconfig", ".editorconfig" })
        {
            File.Copy(Path.Combine(Build.Checkout, settings), Path.Combine(folder, settings));
        }

        File.WriteAllText(Path.Combine(folder, "Flawed.csproj"), """<Project Sdk="Microsoft.NET.Sdk" />""");
        File.WriteAllText(Path.Combine(folder, "Flaws.cs"), Code);
        return folder;
    }
}
