using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Gossip.Testcontainers;

/// <summary>Writes the recipe of the image that the SDK would give a project.</summary>
internal sealed class Dockerfile
{
    /// <summary>The folder of the build's context that has the project's output.</summary>
    public const string OutputFolder = "app";

    public const string Label = "orleans.gossip.image";

    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly StringBuilder _text = new();

    /// <param name="name">The image's name. As a label, it keeps parallel builds from sharing a layer that one of them could remove.</param>
    /// <param name="baseImage">The base image.</param>
    /// <param name="properties">The project.</param>
    /// <param name="launcher">What starts the project.</param>
    public Dockerfile(string name, string baseImage, ProjectProperties properties, LaunchCommand launcher)
    {
        // Tests put their own files into /app, so the folder moves only for a command that may name it.
        var folder = properties.HasOwnCommand && properties.Property("ContainerWorkingDirectory") is { Length: > 0 } named ? named.TrimEnd('/') : "/app";
        var user = properties.Property("ContainerUser");
        var ownership = int.TryParse(user, CultureInfo.InvariantCulture, out _) ? $"--chown={user}:0 " : ""; // the SDK does not look a name up
        Add($"FROM {baseImage}");
        Add($"LABEL {Label}={name}");
        Add($"COPY {ownership}{ToJson([$"{OutputFolder}/", $"{folder}/"])}");
        Add($"WORKDIR {folder}/");
        AddPairs("ENV", properties.Items("ContainerEnvironmentVariable"), properties.Items("ContainerEnvironmentVariable", "Value"));
        AddPairs("LABEL", properties.Items("ContainerLabel"), properties.Items("ContainerLabel", "Value"));
        foreach (var (port, type) in properties.Items("ContainerPort").Zip(properties.Items("ContainerPort", "Type")))
        {
            Add($"EXPOSE {port}/{(type.Length > 0 ? type : "tcp")}");
        }

        if (user.Length > 0)
        {
            Add($"USER {user}");
        }

        string[] program = launcher == LaunchCommand.SelfContained
            ? [$"{folder}/{properties.Property("AssemblyName")}"]
            : ["dotnet", $"{folder}/{properties.Property("TargetFileName")}"];
        AddCommand(properties, properties.Items("ContainerAppCommand") is [_, ..] own ? own : program);
    }

    /// <summary>The build's arguments. They carry the project's values, which can have characters that a Dockerfile cannot.</summary>
    public Dictionary<string, string> Arguments { get; } = new(StringComparer.Ordinal);

    public override string ToString() => _text.ToString();

    private static string ToJson(string[] words) => JsonSerializer.Serialize(words, Json);

    private void Add(string line) => _text.Append(line).Append('\n');

    private void AddPairs(string instruction, string[] keys, string[] values)
    {
        List<string> pairs = [];
        foreach (var (key, value) in keys.Zip(values))
        {
            var argument = FormattableString.Invariant($"GOSSIP_VALUE_{Arguments.Count}");
            Arguments[argument] = value;
            Add($"ARG {argument}");
            pairs.Add($"\"{key}\"=\"${argument}\"");
        }

        if (pairs.Count > 0)
        {
            Add($"{instruction} {string.Join(' ', pairs)}");
        }
    }

    private void AddCommand(ProjectProperties properties, string[] program)
    {
        string[] application = [.. program, .. properties.Items("ContainerAppCommandArgs")];
        var entrypoint = properties.Items("ContainerEntrypoint");
        var arguments = properties.Items("ContainerDefaultArgs");
        switch (properties.Property("ContainerAppCommandInstruction"))
        {
            case "DefaultArgs":
            case "" when entrypoint.Length > 0:
                arguments = [.. application, .. arguments];
                break;
            case "None" when arguments.Length > 0:
                break;
            default:
                entrypoint = entrypoint.Length > 0 ? entrypoint : application;
                break;
        }

        if (entrypoint.Length > 0)
        {
            Add($"ENTRYPOINT {ToJson([.. entrypoint, .. properties.Items("ContainerEntrypointArgs")])}");
        }

        if (arguments.Length > 0)
        {
            Add($"CMD {ToJson(arguments)}");
        }
    }
}
