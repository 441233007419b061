using Docker.DotNet;
using DotNet.Testcontainers.Builders;
using Gossip.Containers.Tests.Images;
using Gossip.Containers.Tests.Silos;
using Gossip.Testcontainers;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests what <see cref="SiloTests"/> do not use of Orleans.Gossip.Testcontainers. <see cref="TutorialTests"/> cover <c>FromProject</c>.</summary>
[Long]
public sealed class SiloClusterTests(NodeImage image)
{
    private static ReadOnlySpan<byte> ProductionSettings => """
        {
          "Gossip": {
            "Seeds": [ "127.0.0.4", "127.0.0.5", "127.0.0.6" ],
            "AdvertiseNetwork": "127.0.0.0/24",
            "Table": { "DataDirectory": "/var/lib/shop/table", "Founding": "Never", "MinVoters": 3 }
          }
        }
        """u8;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_with_production_settings_an_id_in_code_and_no_root_may_fail_right_after_the_start()
    {
        await using var cluster = image.ThreeSilos()
            .ConfigureContainers(static container => container
                .WithResourceMapping(ProductionSettings.ToArray(), FilePath.Of("/app/appsettings.json"))
                .WithEnvironment("IdInCode", "shop")
                .WithCreateParameterModifier(static parameters => parameters.User = "1654"))
            .ConfigureClient(client => client.Services.AddSingleton(this))
            .Build();
        await cluster.StartAsync(Token);

        await cluster["ana"].KillAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);

        await cluster.AssertClientReachesAsync("cy");
        Assert.Equal(1, await cluster.Node.Store.IncrementAsync("count", Token));
        Assert.Same(this, cluster.Client.ServiceProvider.GetService<SiloClusterTests>());
        var id = cluster.Network.Name;
        Assert.Equal(3 + 3 + 1, (await ListResourcesAsync(id)).Count);
        await cluster.DisposeAsync();
        Assert.Empty(await ListResourcesAsync(id));
    }

    [Fact]
    public async Task Silo_that_exits_during_startup_fails_the_start_with_all_logs_and_leaves_nothing()
    {
        var cluster = image.ThreeSilos().WithSilo("dan", configure: static container => container.WithEnvironment("Gossip__MaxMembers", "many")).Build();
        await cluster.Network.CreateAsync(Token);
        var id = cluster.Network.Name;

        var error = await Assert.ThrowsAsync<SiloClusterException>(() => cluster.StartAsync(Token));

        Assert.All(["--- ana: Up", "--- dan: Exited", "MaxMembers"], part => Assert.Contains(part, error.Message, StringComparison.Ordinal));
        Assert.Empty(await ListResourcesAsync(id));
    }

    [Fact]
    [Full]
    public async Task Startup_task_that_fails_after_the_silo_is_active_fails_the_start()
    {
        await using var cluster = image.ThreeSilos()
            .WithSilo("dan", configure: static container => container.WithEnvironment("FailStartupAfter", "00:00:15"))
            .Build();

        var error = await Assert.ThrowsAsync<SiloClusterException>(() => cluster.StartAsync(Token));

        Assert.Contains("The startup task has failed.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task Image_of_a_project_is_removed_with_the_cluster()
    {
        var project = Directory.CreateTempSubdirectory("gossip-project-");
        const string Project = """<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup></Project>""";
        await File.WriteAllTextAsync(Path.Combine(project.FullName, "Empty.csproj"), Project, Token);
        await using var cluster = image.ThreeSilos().Build();
        using var docker = new DockerClientBuilder().Build();

        var name = await cluster.BuildImageAsync(project.FullName, NodeImage.Machine, Token);
        project.Delete(recursive: true);
        Assert.NotNull(await docker.Images.InspectImageAsync(name, Token));
        await cluster.DisposeAsync();

        await Assert.ThrowsAsync<DockerImageNotFoundException>(() => docker.Images.InspectImageAsync(name, Token));
    }

    [Fact]
    [Full]
    public async Task Timeout_says_what_is_missing()
    {
        await using var cluster = image.ThreeSilos()
            .ConfigureContainers(static container => container.WithEnvironment("Gossip__Table__InitialNodes", "4"))
            .WithTimeout(TimeSpan.FromSeconds(45))
            .Build();

        var error = await Assert.ThrowsAsync<SiloClusterException>(() => cluster.StartAsync(Token));

        string[] parts = ["within 00:00:45", "not active: ana, ben, cy", "--- cy: Up", "Waiting for the membership table"];
        Assert.All(parts, part => Assert.Contains(part, error.Message, StringComparison.Ordinal));
    }

    [Fact]
    [Full]
    public async Task Rolling_update_replaces_each_image_and_keeps_the_store()
    {
        await using var cluster = image.ThreeSilos().Build();
        await cluster.StartAsync(Token);
        await cluster.Node.Store.IncrementAsync("count", Token);
        var next = await BuildNextVersionAsync();

        await cluster["ben"].ReplaceAsync(next, Token);
        await cluster.WaitUntilSettledAsync(Token);
        Assert.Equal(["ben"], Updated());
        await cluster.AssertClientReachesAsync("ana", "cy");

        await cluster.RollingUpdateAsync(next, Token);
        await cluster.AddSiloAsync("dan", ["even"], cancellationToken: Token);
        await cluster.WaitUntilSettledAsync(Token);
        Assert.Equal(["ana", "ben", "cy", "dan"], Updated());
        await cluster.AssertClientReachesAsync("ana", "cy", "dan");
        Assert.Equal(2, await cluster.Node.Store.IncrementAsync("count", Token));

        IEnumerable<string> Updated() => cluster.Node.View.WithMetadata("next").Select(static member => member.Name).Order(StringComparer.Ordinal);
    }

    [Fact]
    [Full]
    public async Task Paused_silo_answers_nothing_until_it_resumes()
    {
        await using var cluster = image.ThreeSilos().Build();
        await cluster.StartAsync(Token);

        await cluster["ben"].PauseAsync(Token);
        var result = await cluster.Messages.SendAsync(
            Target.Silos("odd"), new global::Node.SiloNote("paused"), new SendOptions { Timeout = TimeSpan.FromSeconds(1) }, Token);
        await cluster["ben"].ResumeAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);

        Assert.False(result.Succeeded);
        await cluster.AssertAllCallsSucceedAsync();
    }

    [Fact]
    [Full]
    public async Task Isolated_silos_reach_each_other_and_no_other_silo()
    {
        await using var cluster = image.ThreeSilos().Build();
        await cluster.StartAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);
        await cluster.AssertAllCallsSucceedAsync();

        await using var partition = await cluster.PartitionAsync(["ana", "ben"], Token);

        await cluster.AssertReachesAsync("ben", "even", "ana");
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.AddSiloAsync("dan", cancellationToken: Token));
    }

    [Fact]
    public async Task Silos_of_two_programs_are_updated_apart()
    {
        var builder = image.ThreeSilos();
        var other = await BuildNextVersionAsync();
        await using var cluster = builder.WithSilo("dan", new SiloImage(other), ["match"]).Build();
        await cluster.StartAsync(Token);
        Assert.Equal(["dan"], OfOtherImage());

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.RollingUpdateAsync(other, Token));
        Assert.Contains("(ana, ben, cy; dan)", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.RollingUpdateAsync(other, tag: "dan", Token));

        await cluster.RollingUpdateAsync(NodeImage.FullName, tag: "match", Token);
        await cluster.RollingUpdateAsync(other, ["ben"], Token);
        await cluster.AddSiloAsync("eve", new SiloImage(other), cancellationToken: Token); // its program was updated as a whole
        await cluster.WaitUntilSettledAsync(Token);
        Assert.Equal(["ben"], OfOtherImage());

        IEnumerable<string> OfOtherImage() => cluster.Node.View.WithMetadata("next").Select(static member => member.Name);
    }

    [Fact]
    public void Builder_refuses_bad_input_before_it_needs_an_engine()
    {
        var builder = new SiloClusterBuilder("shop");

        Assert.Throws<InvalidOperationException>(builder.Build);
        Assert.Throws<ArgumentException>(() => builder.WithSilo("ana").WithSilo("Ana"));
        Assert.Throws<ArgumentException>(() => builder.WithSilo("my silo"));
        Assert.Throws<FileNotFoundException>(() => SiloClusterBuilder.FromProject("../NoSuchProject"));
    }

    private static async Task<List<string>> ListResourcesAsync(string cluster)
    {
        using var docker = new DockerClientBuilder().Build();
        var containers = await docker.Containers.ListContainersAsync(new() { All = true }, Token);
        var networks = await docker.Networks.ListNetworksAsync(new(), Token);
        var volumes = await docker.Volumes.ListAsync(Token);
        List<string> names =
        [
            .. containers.SelectMany(static each => each.Names),
            .. networks.Select(static each => each.Name),
            .. volumes.Volumes.Select(static each => each.Name),
        ];
        return names.FindAll(name => name.Contains(cluster, StringComparison.Ordinal));
    }

    private async Task<string> BuildNextVersionAsync()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-next-");
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "Dockerfile"), $"FROM {NodeImage.FullName}\nENV Gossip__Metadata__next=yes\n", Token);
        var next = image.Engine.Image("gossip-next").WithDockerfileDirectory(folder.FullName).Build();
        await next.CreateAsync(Token);
        folder.Delete(recursive: true);
        return next.FullName;
    }
}
