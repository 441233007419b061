using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.Tests;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>A Wine prefix of its own, with the programs Tour and Voter for <c>win-x64</c>. Disposal ends all processes of the prefix.</summary>
public sealed class Wine : IAsyncDisposable
{
    private readonly Workshop _workshop = new();
    private readonly string _prefix;
    private readonly string _programs;
    private readonly Lazy<Task> _preparing;

    public Wine() => (_prefix, _programs, _preparing) = (_workshop.NewFolder(), _workshop.NewFolder(), new(() => Task.WhenAll(PublishAsync(), BootAsync())));

    public async ValueTask DisposeAsync()
    {
        if (_preparing.IsValueCreated)
        {
            // The prefix links to the root folder, which the workshop must not search.
            await TestProcess.RunAsync(Command("sh", "-c", "wineserver -k; wineserver -w; rm -rf \"$0\"", _prefix), cancellationToken: CancellationToken.None);
        }

        _workshop.Dispose();
    }

    /// <summary>Publishes the programs and creates the prefix, once. Skips the test without Wine.</summary>
    internal Task PrepareAsync()
    {
        Skipping.Unless(OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64, "Wine is used only on Linux for x64.");
        Skipping.Unless(Workshop.HasProgram("wine"), "wine is not installed: apt-get install wine wine64.");
        return _preparing.Value;
    }

    internal TestProcess Start(string program, params string[] arguments) =>
        TestProcess.Start(Command("wine", [Path.Combine(_programs, $"{program}.exe"), .. arguments]));

    /// <summary>
    /// Starts Wine's server anew. Now and then it keeps the UDP socket of a program that Linux has killed, and with it the port. Windows frees both.
    /// </summary>
    internal async Task RebootAsync()
    {
        await TestProcess.RunAsync(Command("sh", "-c", "wineserver -k; wineserver -w"));
        await BootAsync();
    }

    private ProcessStartInfo Command(string program, params string[] arguments) => new(program, arguments)
    {
        WorkingDirectory = _programs,
        Environment =
        {
            ["WINEPREFIX"] = _prefix,
            ["WINEDEBUG"] = "-all",
            ["DOTNET_EnableWriteXorExecute"] = "0", // Wine 8 cannot map code twice
        },
    };

    private async Task BootAsync()
    {
        // The server and the services stay, so they must not inherit the pipes whose end is awaited. Without Mono and Gecko, Wine offers no download.
        const string Boot = "exec </dev/null >boot.log 2>&1; wineserver -p && WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' wine winecfg -v win10";
        var (exitCode, _, _) = await TestProcess.RunAsync(Command("sh", "-c", Boot), patience: TimeSpan.FromMinutes(15));
        Assert.True(exitCode == 0, $"Wine did not start:\n{await File.ReadAllTextAsync(Path.Combine(_programs, "boot.log"))}");
    }

    /// <summary>The libraries are the same on every platform, so those of Tour's own build are used, and only the two programs are compiled.</summary>
    private async Task PublishAsync()
    {
        var samples = Path.Combine(Build.Checkout, "samples");
        var here = new DirectoryInfo(AppContext.BaseDirectory);
        var built = Path.Combine(samples, "Tour", "bin", here.Parent!.Name, here.Name);
        Assert.True(Directory.Exists(built), "Tour is not built. Build these tests with GOSSIP_LONG_TESTS=1.");

        var tour = await WriteProjectAsync(
            "Tour",
            $"""
            <Compile Include="{samples}/Tour/**/*.cs;{samples}/Shared/Tour/*.cs" Exclude="{samples}/Tour/obj/**" />
            <Using Include="Samples" />
            """);
        var voter = await WriteProjectAsync(
            "Voter", $"""<Compile Include="{here.FullName}/Programs/Voter/Program.cs" /><ProjectReference Include="{tour}" />""");
        await _workshop.SdkAsync(_programs, "publish", voter, "--output", _programs, "-maxcpucount:1");

        async Task<string> WriteProjectAsync(string name, string items)
        {
            var project = Path.Combine(_workshop.NewFolder(), $"{name}.csproj");
            await File.WriteAllTextAsync(
                project,
                $"""
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup>
                    <OutputType>Exe</OutputType>
                    <TargetFramework>{here.Name}</TargetFramework>
                    <RuntimeIdentifier>win-x64</RuntimeIdentifier>
                    <SelfContained>true</SelfContained>
                    <DisableTransitiveFrameworkReferenceDownloads>true</DisableTransitiveFrameworkReferenceDownloads>
                    <ImplicitUsings>enable</ImplicitUsings>
                    <Nullable>enable</Nullable>
                    <InvariantGlobalization>true</InvariantGlobalization>
                    <NuGetAudit>false</NuGetAudit>
                  </PropertyGroup>
                  <ItemGroup>
                    <Library Include="{built}/*.dll" Exclude="{built}/Tour.dll" />
                    <Reference Include="@(Library)" />
                    {items}
                  </ItemGroup>
                </Project>
                """);
            return project;
        }
    }
}
