using System.Formats.Tar;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Gossip.Testcontainers;

/// <summary>A network partition that drops all packets between two groups of silos. Disposing it heals the network.</summary>
public sealed class NetworkPartition : IAsyncDisposable
{
    private const string HookFile = "Gossip.Testcontainers.dll";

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

    private DockerEngine Engine => _cluster.Engine;

    /// <summary>Heals the network. A silo that Orleans has declared dead in the meantime then exits, and can be started again.</summary>
    public async Task HealAsync(CancellationToken cancellationToken = default)
    {
        if (IsHealed || _cluster.IsDisposed)
        {
            return;
        }

        await ChangeAllAsync(StartupHook.Unblock, cancellationToken).ConfigureAwait(false);
        _isolated.ForEach(static silo => silo.Reconnect());
        IsHealed = true;
    }

    /// <inheritdoc cref="HealAsync"/>
    public async ValueTask DisposeAsync() => await HealAsync().ConfigureAwait(false);

    internal Task BeginAsync(CancellationToken cancellationToken)
    {
        _isolated.ForEach(static silo => silo.Isolate());
        return ChangeAllAsync(StartupHook.Block, cancellationToken);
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

    /// <summary>The helper has the silo's image, command and network. So it needs no further image or shell, and the silo gets no privilege.</summary>
    private async Task RunHookAsync(SiloContainer silo, string[] variables, CancellationToken cancellationToken)
    {
        var containers = Engine.Api.Containers;
        var original = await containers.InspectContainerAsync(silo.Container.Id, cancellationToken).ConfigureAwait(false);
        var config = original.Config!;
        var parameters = new CreateContainerParameters
        {
            Image = original.Image,
            Entrypoint = config.Entrypoint,
            Cmd = config.Cmd,
            WorkingDir = config.WorkingDir,
            Labels = config.Labels,
            User = "0",
            Env = [.. config.Env, .. variables, $"DOTNET_STARTUP_HOOKS=/{HookFile}"],
            HostConfig = new() { NetworkMode = $"container:{original.ID}", VolumesFrom = [$"{original.ID}:ro"], CapAdd = ["NET_ADMIN"] },
        };
        var helper = await containers.CreateContainerAsync(parameters, CancellationToken.None).ConfigureAwait(false);
        try
        {
            using var hook = File.OpenRead(typeof(StartupHook).Assembly.Location);
            var entry = new UstarTarEntry(TarEntryType.RegularFile, HookFile) { DataStream = hook };
            await Engine.ExtractAsync(helper.ID, "/", entry, cancellationToken).ConfigureAwait(false);
            await containers.StartContainerAsync(helper.ID, new(), cancellationToken).ConfigureAwait(false);
            await containers.WaitContainerAsync(helper.ID, cancellationToken).ConfigureAwait(false);
            var log = await Engine.ReadLogTailAsync(helper.ID).ConfigureAwait(false);
            if (!log.Contains(StartupHook.Done, StringComparison.Ordinal))
            {
                throw new SiloClusterException($"The helper of {silo.Name} failed. It needs NET_ADMIN, and a program that allows .NET startup hooks.\n{log}");
            }
        }
        finally
        {
            await Engine.RemoveAsync(helper.ID).ConfigureAwait(false);
        }
    }
}
