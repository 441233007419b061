using System.Text.Json;
using Gossip.Testcontainers;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>The expected lines are what the SDK's own image has for the same project.</summary>
public sealed class DockerfileTests
{
    private static readonly string[] Lists =
    [
        "ContainerEnvironmentVariable", "ContainerLabel", "ContainerPort", "ContainerEntrypoint", "ContainerEntrypointArgs", "ContainerAppCommand",
        "ContainerAppCommandArgs", "ContainerDefaultArgs",
    ];

    [Fact]
    public void Program_is_the_command_behind_an_entry_point() => Assert.Equal(
        ["""ENTRYPOINT ["tini","--"]""", """CMD ["dotnet","/app/Silo.dll"]"""], Write(user: "", "tini", "--")[^2..]);

    [Theory]
    [InlineData("app", """COPY ["app/","/app/"]""")]
    [InlineData("1654", """COPY --chown=1654:0 ["app/","/app/"]""")]
    public void Only_a_numbered_user_owns_the_program(string user, string line) => Assert.Contains(line, Write(user));

    private static string[] Write(string user, params string[] entrypoint)
    {
        var answer = JsonSerializer.SerializeToElement(new
        {
            Properties = new { TargetFileName = "Silo.dll", ContainerUser = user, ContainerWorkingDirectory = "", ContainerAppCommandInstruction = "" },
            Items = Lists.ToDictionary(
                static list => list, list => (list == "ContainerEntrypoint" ? entrypoint : []).Select(static word => new { Identity = word })),
        });
        return new Dockerfile(
            "name", "base", new ProjectProperties(answer), LaunchCommand.Dotnet).ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
