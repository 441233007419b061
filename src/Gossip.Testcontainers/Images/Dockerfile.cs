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
    /// <param name="facts">The project.</param>
    /// <param name="launcher">What starts the project.</param>
    public Dockerfile(string name, string baseImage, ProjectProperties facts, Launcher launcher)
    {
        // Tests put their own files into /app, so the folder moves only for a command that may name it.
        var folder = facts.HasOwnCommand && facts.Property("ContainerWorkingDirectory") is { Length: > 0 } named ? named.TrimEnd('/') : "/app";
        var user = facts.Property("ContainerUser");
        var ownership = int.TryParse(user, CultureInfo.InvariantCulture, out _) ? $"--chown={user}:0 " : ""; // the SDK does not look a name up
        Add($"FROM {baseImage}");
        Add($"LABEL {Label}={name}");
        Add($"COPY {ownership}{ToJson([$"{OutputFolder}/", $"{folder}/"])}");
        Add($"WORKDIR {folder}/");
        AddPairs("ENV", facts.Items("ContainerEnvironmentVariable"), facts.Items("ContainerEnvironmentVariable", "Value"));
        AddPairs("LABEL", facts.Items("ContainerLabel"), facts.Items("ContainerLabel", "Value"));
        foreach (var (port, type) in facts.Items("ContainerPort").Zip(facts.Items("ContainerPort", "Type")))
        {
            Add($"EXPOSE {port}/{(type.Length > 0 ? type : "tcp")}");
        }

        if (user.Length > 0)
        {
            Add($"USER {user}");
        }

        string[] program = launcher == Launcher.SelfContained
            ? [$"{folder}/{facts.Property("AssemblyName")}"]
            : ["dotnet", $"{folder}/{facts.Property("TargetFileName")}"];
        AddCommand(facts, facts.Items("ContainerAppCommand") is [_, ..] own ? own : program);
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

    private void AddCommand(ProjectProperties facts, string[] program)
    {
        string[] application = [.. program, .. facts.Items("ContainerAppCommandArgs")];
        var entrypoint = facts.Items("ContainerEntrypoint");
        var arguments = facts.Items("ContainerDefaultArgs");
        switch (facts.Property("ContainerAppCommandInstruction"))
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
            Add($"ENTRYPOINT {ToJson([.. entrypoint, .. facts.Items("ContainerEntrypointArgs")])}");
        }

        if (arguments.Length > 0)
        {
            Add($"CMD {ToJson(arguments)}");
        }
    }
}
