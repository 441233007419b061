using DotNet.Testcontainers.Builders;
using Gossip.Testcontainers;
using Xunit;
using static Team.Clusters;

namespace Team;

public sealed class ImageTests
{
    private static readonly string WithoutDotnet = Environment.GetEnvironmentVariable("LibrariesImage")!;

    [Fact]
    public async Task Project_gets_its_user_its_variables_and_the_frameworks_of_its_packages()
    {
        await using var cluster = await Three("Watched").WithVariable("InCode", "production").StartAsync();

        Assert.False(await cluster.NewClerk().IsRootAsync());
        Assert.Equal("\"tea\" for $5 \\ cup", await cluster.NewClerk().GetVariableAsync("Motto"));
    }

    [Fact]
    public async Task Partition_does_not_run_an_entry_script_that_drops_root()
    {
        const string Script = """
            test -z "$GOSSIP_PARTITION_ACTION" || exit 9
            exec setpriv --reuid 1654 --regid 1654 --clear-groups dotnet Silo.dll
            """;
        await using var cluster = await Three().WithEntryScript(Script).WithQuickFailureDetection().StartAsync();

        Assert.False(await cluster.NewClerk().IsRootAsync());
        await cluster.AssertPartitionEndsCyAsync();
    }

    [Fact]
    public async Task Base_image_without_dotnet_gets_a_self_contained_silo_that_can_be_partitioned_behind_a_script()
    {
        const string Script = """
            test -z "$GOSSIP_PARTITION_ACTION" || exit 9
            cd /app
            exec ./Silo
            """;
        await using var cluster = await Three(baseImage: WithoutDotnet)
            .WithEntryScript(Script)
            .ConfigureContainers(static container => container.WithWorkingDirectory("/tmp"))
            .WithQuickFailureDetection()
            .StartAsync();

        await cluster.AssertPartitionEndsCyAsync();
    }

    [Fact]
    public async Task Partition_that_cannot_run_its_helper_says_so_and_leaves_no_partition()
    {
        await using var cluster = await Three(baseImage: WithoutDotnet).StartAsync();
        var switchedOff = """{ "runtimeOptions": { "configProperties": { "System.StartupHookProvider.IsSupported": false } } }"""u8.ToArray();
        await cluster["ana"].Container.CopyAsync(switchedOff, "/app/Silo.runtimeconfig.json", ct: Token);

        var error = await Assert.ThrowsAsync<SiloClusterException>(() => cluster.PartitionAsync(["cy"], Token));

        Assert.Contains("The image of ana has neither", error.Message);
        await cluster.AddSiloAsync("dan", cancellationToken: Token);
        await cluster.WaitUntilSettledAsync(Token);
    }

    [Fact]
    public async Task Project_is_published_again_only_after_a_change_and_keeps_its_own_command()
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "../../../../Greeter")).FullName;
        File.WriteAllText(Path.Combine(folder, "Greeter.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <ContainerUser>root</ContainerUser>
                <ContainerWorkingDirectory>/srv</ContainerWorkingDirectory>
              </PropertyGroup>
              <Import Project="../Guest.props" />
              <ItemGroup><ContainerAppCommand Include="./Greeter" /><ContainerDefaultArgs Include="$(Guest)" /></ItemGroup>
              <Target Name="Mark" AfterTargets="Publish"><WriteLinesToFile File="../published.txt" Lines="once" /></Target>
            </Project>
            """);
        var mark = Path.Combine(folder, "../published.txt");

        WriteGuest("ana");
        WriteProgram("Hello");
        Assert.Equal("Hello ana in /srv", await RunAsync());
        Assert.True(File.Exists(mark));
        File.Delete(mark);
        Assert.Equal("Hello ana in /srv", await RunAsync());
        Assert.False(File.Exists(mark));
        WriteProgram("Bye");
        Assert.Equal("Bye ana in /srv", await RunAsync());
        WriteGuest("ben");
        Assert.Equal("Bye ben in /srv", await RunAsync());

        void WriteGuest(string name) =>
            File.WriteAllText(Path.Combine(folder, "../Guest.props"), $"<Project><PropertyGroup><Guest>{name}</Guest></PropertyGroup></Project>");

        void WriteProgram(string word)
        {
            File.WriteAllText(
                Path.Combine(folder, "Program.cs"),
                $$"""Console.WriteLine($"{{word}} {args[0]} in {Environment.CurrentDirectory}"); Thread.Sleep(-1);""");
        }

        async Task<string> RunAsync()
        {
            await using var cluster = Three().Build();
            var image = await cluster.BuildImageAsync(folder, cancellationToken: Token);
            var greeter = await cluster.AddContainerAsync(
                "greeter", image, static each => each.WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged(" in ")), Token);
            return (await greeter.GetLogsAsync(timestampsEnabled: false, ct: Token)).Stdout.Trim();
        }
    }
}
