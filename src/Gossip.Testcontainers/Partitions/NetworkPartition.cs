using System.Formats.Tar;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Gossip.Testcontainers;

/// <summary>A network partition that drops all packets between two groups of silos. Disposing it heals the network.</summary>
public sealed class NetworkPartition : IAsyncDisposable
{
    private const string HooksVariable = "DOTNET_STARTUP_HOOKS";

    private readonly SiloCluster _cluster;
    private readonly List<SiloContainer> _isolated;
    private readonly List<SiloContainer> _others;

    internal NetworkPartition(SiloCluster cluster, List<SiloContainer> isolated, List<SiloContainer> others)
    {
        _cluster = cluster;
        _isolated = isolated;
        _others = others;
    }

    internal bool IsHealed { get; private set; }

    private static ReadOnlySpan<byte> RuntimeConfiguration => """
        {
          "runtimeOptions": {
            "rollForward": "Major",
            "framework": { "name": "Microsoft.NETCore.App", "version": "11.0.0" },
            "configProperties": { "System.Globalization.Invariant": true }
          }
        }
        """u8;

    private DockerEngine Engine => _cluster.Engine;

    /// <summary>Heals the network. A silo that Orleans has declared dead in the meantime then exits, and can be started again.</summary>
    public async Task HealAsync(CancellationToken cancellationToken = default)
    {
        if (IsHealed || _cluster.IsDisposed)
        {
            return;
        }

        await ChangeAllAsync(StartupHook.Unblock, cancellationToken).ConfigureAwait(false);
        End();
    }

    /// <inheritdoc cref="HealAsync"/>
    public async ValueTask DisposeAsync() => await HealAsync().ConfigureAwait(false);

    internal async Task BeginAsync(CancellationToken cancellationToken)
    {
        _isolated.ForEach(static silo => silo.Isolate());
        try
        {
            await ChangeAllAsync(StartupHook.Block, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            // The test gets no partition that it could heal. Where the helper cannot run, it has blocked nothing either.
            await ChangeAllAsync(StartupHook.Unblock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            End();
            throw;
        }
    }

    private void End()
    {
        _isolated.ForEach(static silo => silo.Reconnect());
        IsHealed = true;
    }

    private Task ChangeAllAsync(string action, CancellationToken cancellationToken) => _cluster.RunStepAsync(
        "change the partition",
        token => Task.WhenAll(_isolated.Concat(_others).Select(silo => ChangeAsync(silo, action, token))),
        cancellationToken);

    private async Task ChangeAsync(SiloContainer silo, string action, CancellationToken cancellationToken)
    {
        var peers = (_isolated.Contains(silo) ? _others : _isolated).Select(static peer => peer.Address);
        string[] variables = [$"{StartupHook.ActionVariable}={action}", $"{StartupHook.PeersVariable}={string.Join(',', peers)}"];
        try
        {
            await RunHookAsync(silo, variables, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DockerApiException or SiloClusterException)
        {
            // A silo that has exited has no network to change.
            if (await silo.GetStateAsync(cancellationToken).ConfigureAwait(false) is { Running: true })
            {
                throw;
            }
        }
    }

    private async Task RunHookAsync(SiloContainer silo, string[] variables, CancellationToken cancellationToken)
    {
        var original = await Engine.Api.Containers.InspectContainerAsync(silo.Container.Id, cancellationToken).ConfigureAwait(false);
        var logs = "";
        await foreach (var command in HookCommand.ListAsync(Engine, original, cancellationToken).ConfigureAwait(false))
        {
            logs += await RunHelperAsync(original, command, variables, cancellationToken).ConfigureAwait(false);
            if (logs.Contains(StartupHook.Done, StringComparison.Ordinal))
            {
                return;
            }
        }

        throw new SiloClusterException(logs.Length > 0
            ? $"The helper of {silo.Name} failed. It needs the capability NET_ADMIN, and .NET 11 or later.\n{logs}"
            : $"The image of {silo.Name} has neither `dotnet` nor a program that allows .NET startup hooks. Trimming, native AOT and "
                + "StartupHookSupport=false turn them off. Test partitions with an image that has the .NET runtime, such as that of FromProject.");
    }

    /// <summary>Returns the helper's log. It has the silo's image and network, so it needs no further image or shell, and the silo gets no privilege.</summary>
    private async Task<string> RunHelperAsync(ContainerInspectResponse original, HookCommand command, string[] variables, CancellationToken cancellationToken)
    {
        var containers = Engine.Api.Containers;
        var config = original.Config!;
        var inherited = config.Env.Where(static variable => !variable.StartsWith($"{HooksVariable}=", StringComparison.Ordinal));
        var parameters = new CreateContainerParameters
        {
            Image = original.Image,
            Entrypoint = command.Words,
            Healthcheck = new() { Test = ["NONE"] },
            WorkingDir = config.WorkingDir,
            Labels = config.Labels,
            User = "0",
            Env = [.. inherited, .. variables, $"{HooksVariable}={command.StartupHooks}"],
            HostConfig = new() { NetworkMode = $"container:{original.ID}", VolumesFrom = [$"{original.ID}:ro"], CapAdd = ["NET_ADMIN"] },
        };
        var helper = await containers.CreateContainerAsync(parameters, CancellationToken.None).ConfigureAwait(false);
        try
        {
            await CopyHookAsync(helper.ID, cancellationToken).ConfigureAwait(false);
            await containers.StartContainerAsync(helper.ID, new(), CancellationToken.None).ConfigureAwait(false);
            await containers.WaitContainerAsync(helper.ID, cancellationToken).ConfigureAwait(false);
            return await Engine.ReadLogTailAsync(helper.ID).ConfigureAwait(false);
        }
        finally
        {
            await Engine.RemoveAsync(helper.ID).ConfigureAwait(false);
        }
    }

    private async Task CopyHookAsync(string helper, CancellationToken cancellationToken)
    {
        using var assembly = File.OpenRead(typeof(StartupHook).Assembly.Location);
        using var configuration = new MemoryStream(RuntimeConfiguration.ToArray());
        UstarTarEntry[] entries =
        [
            new(TarEntryType.RegularFile, HookCommand.AssemblyFile) { DataStream = assembly },
            new(TarEntryType.RegularFile, Path.ChangeExtension(HookCommand.AssemblyFile, "runtimeconfig.json")) { DataStream = configuration },
        ];
        await Engine.FilesOf(helper).WriteAsync("/", entries, cancellationToken).ConfigureAwait(false);
    }
}
