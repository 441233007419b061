using Docker.DotNet.Models;

namespace Gossip.Testcontainers;

/// <summary>The command that runs <see cref="StartupHook"/> in a silo's image. It never reaches the silo's entry script or its <c>Main</c>.</summary>
/// <param name="Words">The program and its arguments.</param>
/// <param name="StartupHooks">The value of <c>DOTNET_STARTUP_HOOKS</c>.</param>
internal sealed record HookCommand(string[] Words, string StartupHooks)
{
    public const string AssemblyFile = "Gossip.Testcontainers.dll";

    private static readonly byte[] RuntimeOptions = [.. "\"runtimeOptions\""u8];
    private static readonly byte[] HooksOff = [.. "\"System.StartupHookProvider.IsSupported\": false"u8];

    /// <summary>Prefers the image's <c>dotnet</c>, which runs this assembly as a program. A self-contained silo has only its own executable.</summary>
    public static async Task<HookCommand> FindAsync(DockerEngine engine, ContainerInspectResponse silo, CancellationToken cancellationToken)
    {
        var files = engine.FilesOf(silo.ID);
        var config = silo.Config!;
        var named = config.Entrypoint?.FirstOrDefault(static word => word.EndsWith("/dotnet", StringComparison.Ordinal));
        if (await files.FindProgramAsync(named ?? "dotnet", config, cancellationToken).ConfigureAwait(false) is { } dotnet)
        {
            return new([dotnet, $"/{AssemblyFile}"], StartupHooks: "");
        }

        foreach (var word in await ListWordsAsync(engine, silo, cancellationToken).ConfigureAwait(false))
        {
            if (await files.FindProgramAsync(word, config, cancellationToken).ConfigureAwait(false) is not { } program)
            {
                continue;
            }

            if (program.EndsWith("/dotnet", StringComparison.Ordinal))
            {
                return new([program, $"/{AssemblyFile}"], StartupHooks: "");
            }

            if (await RunsStartupHooksAsync(files, program, cancellationToken).ConfigureAwait(false))
            {
                return new([program], StartupHooks: $"/{AssemblyFile}");
            }
        }

        throw new SiloClusterException(
            $"The image of {config.Hostname} has neither `dotnet` nor a program that allows .NET startup hooks. Trimming, native AOT and "
            + "StartupHookSupport=false turn them off. Test partitions with an image that has the .NET runtime, such as that of FromProject.");
    }

    /// <summary>An entry script hides the silo's executable, so the running processes count too.</summary>
    private static async Task<IEnumerable<string>> ListWordsAsync(DockerEngine engine, ContainerInspectResponse silo, CancellationToken cancellationToken)
    {
        var running = await engine.Api.Containers.ListProcessesAsync(silo.ID, new(), cancellationToken).ConfigureAwait(false);
        string[] commands = [.. silo.Config!.Entrypoint ?? [], .. silo.Config.Cmd ?? [], .. running.Processes.Select(static columns => columns[^1])];
        var words = commands.SelectMany(static command => command.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));
        return words.Prepend(silo.Path).Distinct(StringComparer.Ordinal);
    }

    /// <summary>Reads the runtime's configuration, which lies beside the executable, or within one that is a single file.</summary>
    private static async Task<bool> RunsStartupHooksAsync(ContainerFiles files, string program, CancellationToken cancellationToken)
    {
        var configuration = await files.FindFileAsync($"{program}.runtimeconfig.json", cancellationToken).ConfigureAwait(false) ?? program;
        var isDotnet = await files.ContainsAsync(configuration, RuntimeOptions, cancellationToken).ConfigureAwait(false);
        return isDotnet && !await files.ContainsAsync(configuration, HooksOff, cancellationToken).ConfigureAwait(false);
    }
}
