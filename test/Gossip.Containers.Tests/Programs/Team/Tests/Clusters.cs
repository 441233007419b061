using System.Text;
using DotNet.Testcontainers.Builders;
using Gossip.Testcontainers;
using Xunit;

namespace Team;

internal static class Clusters
{
    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static SiloClusterBuilder Three(string project = "Silo", string? baseImage = null) =>
        SiloClusterBuilder.FromProject(project, baseImage).WithSilo("ana").WithSilo("ben").WithSilo("cy").WithTimeout(TimeSpan.FromSeconds(90)).FailOnCrash();

    public static SiloClusterBuilder WithVariable(this SiloClusterBuilder builder, string name, string value) =>
        builder.ConfigureContainers(container => container.WithEnvironment(name, value));

    public static SiloClusterBuilder WithFile(this SiloClusterBuilder builder, string path, string text) =>
        builder.ConfigureContainers(container => container.WithResourceMapping(Encoding.UTF8.GetBytes(text), FilePath.Of(path)));

    public static SiloClusterBuilder WithEntryScript(this SiloClusterBuilder builder, string script) =>
        builder.WithFile("/entry.sh", script).ConfigureContainers(static container => container.WithEntrypoint("/bin/sh", "/entry.sh"));

    public static async Task<SiloCluster> StartAsync(this SiloClusterBuilder builder)
    {
        var cluster = builder.Build();
        await cluster.StartAsync(Token);
        return cluster;
    }

    /// <summary>Gets the start of the error of a cluster that cannot start. It must not be the timeout's.</summary>
    public static async Task<string> ReadFailureAsync(this SiloClusterBuilder builder)
    {
        var error = await Assert.ThrowsAsync<SiloClusterException>(builder.StartAsync);
        var lines = error.Message.Split('\n');
        Assert.DoesNotContain(" within ", lines[0]);
        return string.Join('\n', lines.Take(4));
    }

    public static IClerk NewClerk(this SiloCluster cluster) => cluster.Client.GetGrain<IClerk>(Guid.NewGuid());

    public static async Task AssertGrainsLiveOnAsync(this SiloCluster cluster, params string[] silos)
    {
        var hosts = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => cluster.NewClerk().GetSiloAsync()));
        Assert.Empty(hosts.Except(silos));
    }

    /// <summary>The cluster needs quick failure detection.</summary>
    public static async Task AssertPartitionEndsCyAsync(this SiloCluster cluster)
    {
        await using (await cluster.PartitionAsync(["cy"], Token))
        {
            await cluster.WaitUntilSettledAsync(Token);
            await cluster.AssertGrainsLiveOnAsync("ana", "ben");
        }

        await cluster["cy"].Container.GetExitCodeAsync(Token).WaitAsync(TimeSpan.FromMinutes(1), Token);
        await cluster.WaitUntilSettledAsync(Token); // that exit is no crash
    }
}
