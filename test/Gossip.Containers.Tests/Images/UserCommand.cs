using System.Diagnostics;

namespace Gossip.Containers.Tests.Images;

/// <summary>Runs a user's command or tests without a registry, and without building the library again, whose files other tests use meanwhile.</summary>
internal static class UserCommand
{
    public static ProcessStartInfo Dotnet(params string[] arguments) => new("dotnet", arguments)
    {
        Environment =
        {
            ["DOTNET_CLI_UI_LANGUAGE"] = "en",
            ["TESTCONTAINERS_RYUK_DISABLED"] = "true",
            ["ContainerBaseImage"] = NodeImage.Machine,
            ["BuildProjectReferences"] = "false",
            ["RestoreRecursive"] = "false",
            ["DOTNET_CLI_DISABLE_PUBLISH_AND_PACK_RELEASE"] = "true",
            ["Configuration"] = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name,
        },
    };
}
