using System.Runtime.CompilerServices;
using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Gossip.Testcontainers;

/// <summary>A command that runs <see cref="StartupHook"/> in a silo's image. It never reaches the silo's entry script or its <c>Main</c>.</summary>
/// <param name="Words">The program and its arguments.</param>
/// <param name="StartupHooks">The value of <c>DOTNET_STARTUP_HOOKS</c>.</param>
internal sealed record HookCommand(string[] Words, string StartupHooks)
{
    public const string AssemblyFile = "Gossip.Testcontainers.dll";

    private const string Dotnet = "dotnet";

    private static readonly byte[] RuntimeOptions = [.. "\"runtimeOptions\""u8];
    private static readonly byte[] HooksOff = [.. "\"System.StartupHookProvider.IsSupported\": false"u8];

    /// <summary>Lists the possible commands, the cheapest first. A <c>dotnet</c> runs this assembly, and a silo's executable loads it as a hook.</summary>
    public static async IAsyncEnumerable<HookCommand> ListAsync(
        DockerEngine engine, ContainerInspectResponse silo, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var files = engine.FilesOf(silo.ID);
        await foreach (var program in ListProgramsAsync(engine, silo, cancellationToken).Distinct(StringComparer.Ordinal).ConfigureAwait(false))
        {
            if (Path.GetFileName(program) == Dotnet)
            {
                yield return new([program, $"/{AssemblyFile}"], StartupHooks: "");
            }
            else if (await RunsStartupHooksAsync(files, program, cancellationToken).ConfigureAwait(false))
            {
                yield return new([program], StartupHooks: $"/{AssemblyFile}");
            }
        }
    }

    /// <summary>An entry script hides the silo's executable, and can change the folders in which a name is looked up.</summary>
    private static async IAsyncEnumerable<string> ListProgramsAsync(
        DockerEngine engine, ContainerInspectResponse silo, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var files = engine.FilesOf(silo.ID);
        if (await files.FindProgramAsync(Dotnet, silo.Config!, cancellationToken).ConfigureAwait(false) is { } dotnet)
        {
            yield return dotnet;
        }

        var commands = await ListCommandsAsync(engine, silo, cancellationToken).ConfigureAwait(false);
        List<string> words = [silo.Path, .. commands.SelectMany(static command => command.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))];
        foreach (var word in words)
        {
            if (await files.FindProgramAsync(word, silo.Config!, cancellationToken).ConfigureAwait(false) is { } program)
            {
                yield return program;
            }
        }

        HashSet<string> names = [with(StringComparer.Ordinal), Dotnet, .. words.Select(static word => word.Split('/')[^1])];
        foreach (var program in await files.SearchAsync(names, cancellationToken).ConfigureAwait(false))
        {
            yield return program;
        }
    }

    /// <summary>Docker runs <c>ps</c> on its host, with the first arguments. Podman would need it in the image, unless it gets the second ones.</summary>
    private static async Task<IEnumerable<string>> ListCommandsAsync(DockerEngine engine, ContainerInspectResponse silo, CancellationToken cancellationToken)
    {
        foreach (var arguments in (string[])["-ef", "args"])
        {
            try
            {
                var running = await engine.Api.Containers.ListProcessesAsync(silo.ID, new() { PsArgs = arguments }, cancellationToken).ConfigureAwait(false);
                return running.Processes.Select(static columns => columns[^1]);
            }
            catch (Exception e) when (e is DockerApiException or JsonException)
            {
                // The engine cannot list the processes in this way.
            }
        }

        return silo.Args;
    }

    /// <summary>Reads the runtime's configuration, which lies beside the executable, or within one that is a single file.</summary>
    private static async Task<bool> RunsStartupHooksAsync(ContainerFiles files, string program, CancellationToken cancellationToken)
    {
        var configuration = await files.FindFileAsync($"{program}.runtimeconfig.json", cancellationToken).ConfigureAwait(false) ?? program;
        var isDotnet = await files.ContainsAsync(configuration, RuntimeOptions, cancellationToken).ConfigureAwait(false);
        return isDotnet && !await files.ContainsAsync(configuration, HooksOff, cancellationToken).ConfigureAwait(false);
    }
}
