using System.Text.Json;

namespace Gossip.Testcontainers;

/// <summary>The properties and items of a project, as the SDK reports them after publishing it.</summary>
internal sealed class ProjectProperties(JsonElement answer)
{
    /// <summary>Only after Publish does the SDK know the frameworks that packages and other projects need, which decide the base image.</summary>
    public static readonly string[] Query =
    [
        "-t:Publish",
        "-t:ComputeContainerBaseImage",
        "-getProperty:AssemblyName,TargetFileName",
        "-getProperty:ContainerBaseImage,ContainerUser,ContainerWorkingDirectory,ContainerAppCommandInstruction",
        "-getItem:ContainerEnvironmentVariable,ContainerLabel,ContainerPort",
        "-getItem:ContainerEntrypoint,ContainerEntrypointArgs,ContainerAppCommand,ContainerAppCommandArgs,ContainerDefaultArgs",
    ];

    /// <summary>Whether the project names a command of its own, which may start the project's executable.</summary>
    public bool HasOwnCommand => Items("ContainerEntrypoint").Length + Items("ContainerAppCommand").Length > 0;

    public string Property(string name) => answer.GetProperty("Properties").GetProperty(name).GetString()!;

    /// <summary>Gets one piece of metadata of each item of a type. It is empty where an item lacks it.</summary>
    public string[] Items(string type, string metadata = "Identity") =>
        [.. answer.GetProperty("Items").GetProperty(type).EnumerateArray().Select(item => Read(item, metadata))];

    private static string Read(JsonElement item, string metadata) => item.TryGetProperty(metadata, out var value) ? value.GetString()! : "";
}
