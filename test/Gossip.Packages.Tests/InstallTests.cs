using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Gossip.Tests;
using Samples;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>Tests the first steps of a new user: a new project from a template, one command that adds the library, and a first program.</summary>
[Long]
public sealed partial class InstallTests(Workshop workshop) : IClassFixture<Workshop>
{
    private const string HasStarted = "Application started";

    [Fact]
    public async Task Package_in_a_new_worker_sends_by_tag()
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, "worker", "Messages");
        await project.AddPackageAsync("Orleans.Gossip"); // as the README does, without a version
        Assert.Contains("worker received: hello", await project.RunAsync(), StringComparison.Ordinal);
    }

    /// <summary>The folder that stands for the public feed has our packages, and the local one has none.</summary>
    [Fact]
    public async Task Source_mapping_of_the_Readme_takes_our_packages_from_no_other_feed()
    {
        await workshop.WithPackagesAsync();
        var token = TestContext.Current.CancellationToken;
        var folder = workshop.NewFolder();
        var config = Path.Combine(folder, "nuget.config");
        var mapping = (await File.ReadAllTextAsync(Path.Combine(Build.Checkout, "README.md"), token)).Split("```xml")[1].Split("```")[0];
        await workshop.SdkAsync(folder, "new", "console", "--name", "App", "--output", ".", "--no-restore");
        await workshop.SdkAsync(folder, "new", "nugetconfig");
        await workshop.SdkAsync(folder, "nuget", "update", "source", "nuget", "--source", workshop.Packages, "--configfile", config);
        await workshop.SdkAsync(folder, "nuget", "add", "source", workshop.NewFolder(), "--name", "gossip", "--configfile", config);
        var text = await File.ReadAllTextAsync(config, token);
        await File.WriteAllTextAsync(config, text.Replace("</configuration>", $"{mapping}</configuration>", StringComparison.Ordinal), token);
        await workshop.SdkAsync(folder, "add", "package", "Orleans.Gossip", "--version", workshop.Version, "--no-restore");

        var (_, output) = await workshop.TrySdkAsync(folder, "restore", "--packages", "cache");

        Assert.Matches(@"NU1101.*Orleans\.Gossip\b", output);
    }

    /// <summary>The second run finds the data of the first.</summary>
    [Fact]
    public async Task Package_alone_in_a_new_worker_runs_a_silo()
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, "worker", "Silo");
        await project.AddPackageAsync("Orleans.Gossip.Clustering", workshop.Version);

        var first = await project.RunAsync(FreePorts.Find(3));
        var second = await project.RunAsync(FreePorts.Find(3));

        Assert.Contains($"Orleans {Build.OrleansVersion} says: hello, client; visits: 1, reminders: 1", first, StringComparison.Ordinal);
        Assert.Contains("says: hello, client; visits: 2, reminders: 2", second, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web")]
    [InlineData("worker")]
    [Full]
    public async Task Package_in_a_new_web_application_maps_the_endpoint(string template)
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, template, "Web");
        await project.AddPackageAsync("Orleans.Gossip.AspNetCore", workshop.Version);
        Assert.Contains("web received: hello", await project.RunAsync(FreePorts.Find(1)), StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task Packages_of_a_web_farm_work_together_in_a_new_MVC_application_with_a_silo()
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, "mvc", "Farm");
        foreach (var package in "Caching FusionCache SignalR DataProtection Schedules ServiceDiscovery Clustering Streaming".Split(' '))
        {
            await project.AddPackageAsync($"Orleans.Gossip.{package}", workshop.Version);
        }

        var output = await project.RunAsync(FreePorts.Find(3));
        Assert.Contains("The shop says: 2 of tea for 0 clients", output, StringComparison.Ordinal);
        Assert.DoesNotContain("fail: Gossip", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cache_serves_a_factory_that_gets_an_entry_context()
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, "worker", "Caching");
        await project.AddPackageAsync("Orleans.Gossip.Caching", workshop.Version);

        Assert.Contains("the price is new", await project.RunAsync(), StringComparison.Ordinal);
    }

    /// <summary>Each program needs its package: two nodes use it together.</summary>
    [Theory]
    [InlineData("Protobuf", "received a message of protoc")]
    [InlineData("Snappy", "received 100000 bytes")]
    [InlineData("Testing", "b declares a dead")]
    [InlineData("DistributedLock", "the second node gets the lock after the first")]
    [Full]
    public async Task Package_in_a_new_worker_adds_to_two_nodes(string package, string said)
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, "worker", package);
        await project.AddPackageAsync($"Orleans.Gossip.{package}", workshop.Version);
        Assert.Contains(said, await project.RunAsync(), StringComparison.Ordinal);
    }

    /// <summary>
    /// The compiler warns about the one type that would be refused at run time, and neither about the library nor about its dependencies.
    /// </summary>
    [Fact]
    [Full]
    public async Task Package_in_a_native_program_sends_an_object()
    {
        Skipping.Unless(Workshop.HasProgram("clang") || Workshop.HasProgram("gcc"), "The compiler of native AOT needs the linker of clang or gcc.");
        await workshop.WithPackagesAsync();
        var project = await NewProject.CreateAsync(workshop, "console", "Native");
        await project.AddPackageAsync("Microsoft.Extensions.DependencyInjection", "11.0.0");
        await project.AddPackageAsync("Orleans.Gossip", workshop.Version);
        var (program, output) = await project.PublishNativeAsync();
        Assert.Contains("GOSSIP001: MessagePack generates code at run time for the attributes of Letter", output, StringComparison.Ordinal);
        Assert.Contains("Register Parcel with a codec", output, StringComparison.Ordinal);
        Assert.DoesNotContain("warning IL", output, StringComparison.Ordinal);
        var printed = await Workshop.RunAsync(Path.GetDirectoryName(program)!, program);
        Assert.Contains("received an order of 2 lamps", printed, StringComparison.Ordinal);
        Assert.Contains("the desk answers 4 rings", printed, StringComparison.Ordinal);
    }

    /// <summary>The registration for a host reaches most of the library. Of the three small packages, the trimmer keeps and checks all code.</summary>
    [Fact]
    [Full]
    public async Task Packages_in_a_trimmed_program_give_no_warning() =>
        Assert.DoesNotContain("warning IL", await PublishTrimmedAsync("Trimmed", "received 2 lamps, and stored 2 lamps"), StringComparison.Ordinal);

    [Fact]
    [Full]
    public async Task Trimmed_program_writes_a_type_by_the_attributes_of_MessagePack() =>
        Assert.DoesNotContain("GOSSIP001", await PublishTrimmedAsync("TrimmedAttributes", "stored 2 of tea as 92A374656102"), StringComparison.Ordinal);

    /// <summary>MessagePack's analyzer refuses a member without a key.</summary>
    [Fact]
    public async Task MessagePack_brings_its_analyzer_only_on_request_and_its_version_4_fails_the_build()
    {
        await workshop.WithPackagesAsync();
        var project = await NewProject.WriteAsync(workshop, "console", """
            Console.WriteLine(new Letter());

            [MessagePack.MessagePackObject]
            public class Letter { public int Number { get; set; } }
            """);
        await project.AddPackageAsync("Orleans.Gossip", workshop.Version);
        await project.BuildAsync();

        var contracts = workshop.NewFolder();
        await workshop.SdkAsync(contracts, "new", "classlib", "--name", "Contracts", "--output", ".", "--no-restore");
        await workshop.SdkAsync(contracts, "add", "package", "MessagePack", "--version", "3.2.0", "--no-restore");
        await project.AddReferenceAsync(Path.Combine(contracts, "Contracts.csproj"));
        Assert.Contains("MsgPack004", await project.FailBuildAsync(), StringComparison.Ordinal);

        await project.AddPackageAsync("MessagePack", "4.1.2");
        Assert.Contains("GOSSIP003: Orleans.Gossip needs MessagePack 3", await project.FailBuildAsync(), StringComparison.Ordinal);
    }

    /// <summary>An empty library stands in for that version.</summary>
    [Fact]
    public async Task Orleans_11_fails_the_build()
    {
        await workshop.WithPackagesAsync();
        var feed = workshop.NewFolder();
        await workshop.SdkAsync(feed, "new", "classlib", "--name", "Microsoft.Orleans.Runtime", "--output", ".", "--no-restore");
        await workshop.SdkAsync(feed, "pack", "--output", "packages", "-p:Version=11.0.0-preview.1");
        var folder = workshop.NewFolder();
        await workshop.SdkAsync(folder, "new", "console", "--name", "App", "--output", ".", "--no-restore");
        await workshop.SdkAsync(folder, "add", "package", "Orleans.Gossip.Streaming", "--version", workshop.Version, "--no-restore");
        await workshop.SdkAsync(folder, "add", "package", "Microsoft.Orleans.Runtime", "--version", "11.0.0-preview.1", "--no-restore");
        await workshop.SdkAsync(folder, "restore", $"-p:RestoreAdditionalProjectSources={Path.Combine(feed, "packages")}");

        var (_, output) = await workshop.TrySdkAsync(folder, "build", "--no-restore");

        Assert.Contains("error GOSSIP004: Orleans.Gossip needs Orleans 10", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tool_is_installed_and_runs()
    {
        await workshop.WithPackagesAsync();
        var folder = workshop.NewFolder();
        await workshop.SdkAsync(folder, "tool", "install", "Orleans.Gossip.Tool", "--source", workshop.Packages, "--tool-path", "tools");
        Assert.Contains(
            "gossip members --watch",
            await Workshop.RunAsync(folder, Path.Combine(folder, "tools", "gossip"), "members", "--help"),
            StringComparison.Ordinal);
        Assert.Equal(workshop.Version, (await Workshop.RunAsync(folder, Path.Combine(folder, "tools", "gossip"), "--version")).Split('+')[0].Trim());
    }

    /// <summary>The agent is the portable tool, which other platforms get. The native one has no reflection, which only a real call can show.</summary>
    [Fact]
    [Full]
    public async Task Native_and_portable_tool_talk_to_each_other()
    {
        Skipping.Unless(
            OperatingSystem.IsLinux() && (File.Exists("/usr/bin/clang") || File.Exists("/usr/bin/gcc")),
            "This test expects the native package that Linux makes with the linker of clang or gcc.");
        await workshop.WithPackagesAsync();
        var (folder, address) = (workshop.NewFolder(), $"127.0.0.1:{FreePorts.FindConsecutive(1)}");
        await workshop.SdkAsync(folder, "tool", "install", "Orleans.Gossip.Tool", "--version", workshop.Version, "--tool-path", "tools");
        await ZipFile.ExtractToDirectoryAsync(
            Path.Combine(workshop.Packages, $"Orleans.Gossip.Tool.any.{workshop.Version}.nupkg"),
            folder,
            TestContext.Current.CancellationToken);
        string[] cluster = ["--cluster", $"{Guid.NewGuid():N}", "--seed", address, "--timeout", "1m"];
        await using var agent = TestProcess.Start(
            "dotnet",
            [
                Path.Combine(folder, "tools", "net11.0", "any", "Gossip.Tool.dll"),
                "agent",
                "--option", $"BindAddress={address}",
                "--on-request", "129=cat",
                .. cluster,
            ]);
        await agent.WhenAsync("Ctrl+C stops it");

        var native = Path.Combine(folder, "tools", "gossip");
        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(File.ResolveLinkTarget(native, returnFinalTarget: true)!.FullName)!, "*.dll"));
        Assert.Contains($"\"address\":\"{address}\"", await Workshop.RunAsync(folder, native, ["members", "--json", .. cluster]), StringComparison.Ordinal);
        Assert.Contains("tea", await Workshop.RunAsync(folder, native, ["request", "129", "tea", "--all", "--json", .. cluster]), StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task Silo_of_the_docs_runs_twice_on_one_machine_and_returns_after_a_crash()
    {
        await using var network = await OwnNetwork.CreateAsync();
        await workshop.WithPackagesAsync();
        var page = await File.ReadAllTextAsync(Path.Combine(Build.Checkout, "docs", "orleans", "clustering.md"), TestContext.Current.CancellationToken);
        var project = await NewProject.WriteAsync(workshop, "worker", FirstExample().Match(page).Groups["code"].Value);
        await project.AddPackageAsync("Orleans.Gossip.Clustering", workshop.Version);
        var program = await project.BuildAsync();

        await using var first = network.Start(program);
        await first.WhenAsync(HasStarted);
        await using var second = network.Start(program);
        await Task.WhenAll(first.WhenAsync(Watches("11112")), second.WhenAsync(Watches("11111")), second.WhenAsync(HasStarted));

        first.Kill();
        await using var again = network.Start(program);
        await Task.WhenAll(again.WhenAsync(HasStarted), again.WhenAsync(Watches("11112")));
        await second.WhenAsync(Watches(SiloAddress().Match(again.Output).Groups["port"].Value));
    }

    /// <summary>Runs the script of the sample with the package instead of the project, as its first lines describe.</summary>
    [Fact]
    [Full]
    public async Task Package_in_the_sample_script_answers_a_request()
    {
        await workshop.WithPackagesAsync();
        var folder = workshop.NewFolder();
        var script = await File.ReadAllTextAsync(Path.Combine(Build.Checkout, "samples", "Script", "cluster.cs"), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "cluster.cs"),
            script.Replace("#:project ../../src/Gossip", ScriptPackage().Match(script).Value, StringComparison.Ordinal),
            TestContext.Current.CancellationToken);
        await workshop.SdkAsync(folder, "build", "cluster.cs", "--output", "out");
        Assert.Contains("The price is 7.", await Workshop.RunAsync(folder, "dotnet", Path.Combine("out", "cluster.dll")), StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task Package_in_a_script_exchanges_values_without_types()
    {
        await workshop.WithPackagesAsync();
        var folder = workshop.NewFolder();
        var program = await File.ReadAllTextAsync(
            Path.Combine(AppContext.BaseDirectory, "Programs", "Values", "Program.cs"), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "app.cs"),
            $"#:package Orleans.Gossip@{workshop.Version}\n{program}",
            TestContext.Current.CancellationToken);
        await workshop.SdkAsync(folder, "build", "app.cs", "--output", "out");
        Assert.Contains("The price is 7.", await Workshop.RunAsync(folder, "dotnet", Path.Combine("out", "app.dll")), StringComparison.Ordinal);
    }

    /// <summary>A script is compiled for native AOT, which turns the reflection of JSON off.</summary>
    [Fact]
    [Full]
    public async Task Package_in_a_script_registers_a_type_or_names_the_missing_line()
    {
        await workshop.WithPackagesAsync();
        var folder = workshop.NewFolder();
        var program = await File.ReadAllTextAsync(
            Path.Combine(AppContext.BaseDirectory, "Programs", "Script", "Program.cs"), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "app.cs"),
            $"#:package Orleans.Gossip@{workshop.Version}\n{program}",
            TestContext.Current.CancellationToken);
        await workshop.SdkAsync(folder, "build", "app.cs", "--output", "out");
        var output = await Workshop.RunAsync(folder, "dotnet", Path.Combine("out", "app.dll"));

        Assert.Contains("received hello and stored 43", output, StringComparison.Ordinal);
        Assert.Contains("add the line '#:property PublishAot=false'", output, StringComparison.Ordinal);
    }

    /// <summary>The clone has the last commit, without history or tags.</summary>
    [Fact]
    [Full]
    public async Task Project_reference_to_a_clone_sends_by_tag()
    {
        Skipping.Unless(Path.Exists(Path.Combine(Build.Checkout, ".git")), "These sources are not in a git repository, so nothing can be cloned.");
        var clone = workshop.NewFolder();
        await Workshop.RunAsync(clone, "git", "clone", "--quiet", "--depth=1", "--no-tags", "--no-local", Build.Checkout, ".");
        var project = await NewProject.CreateAsync(workshop, "console", "Messages");
        await project.AddReferenceAsync(Path.Combine(clone, "src", "Gossip", "Gossip.csproj"));
        Assert.Contains("worker received: hello", await project.RunAsync(), StringComparison.Ordinal);
        await project.RestoreNativeAsync();
    }

    [Fact]
    public async Task Every_package_describes_itself()
    {
        await workshop.WithPackagesAsync();
        var packages = Directory.GetFiles(workshop.Packages, "*.nupkg");
        Assert.Equal(16, packages.Count(static package => !ToolOfOnePlatform().IsMatch(package)));
        Assert.All(packages, CheckDescription);
        Assert.Matches(@"^0\.15\.\d{10}(\.\d+)?$", workshop.Version);
        Assert.All(packages, package => Assert.EndsWith($".{workshop.Version}.nupkg", package, StringComparison.Ordinal));
    }

    /// <summary>Without native code, a process compiles thousands of methods when it starts.</summary>
    [Fact]
    public async Task Package_has_native_code_for_Linux()
    {
        Skipping.Unless(
            OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64,
            "Packages that are made on other platforms have no native code.");
        await workshop.WithPackagesAsync();
        using var archive = ZipFile.OpenRead(Path.Combine(workshop.Packages, $"Orleans.Gossip.{workshop.Version}.nupkg"));
        using var assembly = new MemoryStream();
        using (var entry = archive.GetEntry("runtimes/linux-x64/lib/net11.0/Gossip.dll")!.Open())
        {
            await entry.CopyToAsync(assembly, TestContext.Current.CancellationToken);
        }

        assembly.Position = 0;
        using var image = new PEReader(assembly);
        Assert.True(image.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0);
    }

    private static void CheckDescription(string package)
    {
        using var archive = ZipFile.OpenRead(package);
        var description = XDocument.Parse(Read(".nuspec"));
        foreach (var name in new[] { "description", "tags", "icon", "license", "readme", "releaseNotes" })
        {
            Assert.False(
                string.IsNullOrWhiteSpace(description.Descendants().SingleOrDefault(element => element.Name.LocalName == name)?.Value),
                $"{package} has no {name}.");
        }

        Assert.DoesNotMatch(@"\]\((?!https://)", Read("README.md")); // a package page has no other files
        if (package.Contains("Orleans.Gossip.Tool.", StringComparison.Ordinal) && !archive.Entries.Any(static entry => entry.Name == "Gossip.Tool.dll"))
        {
            return; // the tool's list of platforms, or its native code
        }

        Assert.True(File.Exists(Path.ChangeExtension(package, ".snupkg")), $"{package} has no symbols.");
        Assert.Contains(
            archive.Entries,
            static entry => entry.Name.Contains("Gossip", StringComparison.OrdinalIgnoreCase) && entry.Name.EndsWith(".xml", StringComparison.Ordinal));

        string Read(string end)
        {
            using var reader = new StreamReader(archive.Entries.Single(entry => entry.FullName.EndsWith(end, StringComparison.Ordinal)).Open());
            return reader.ReadToEnd();
        }
    }

    /// <summary>The log message of a silo with one active silo beside it, at that port.</summary>
    private static string Watches(string port) => $"(actively ping) 1 silos: [S127.0.0.1:{port}";

    [GeneratedRegex(@"Orleans\.Gossip\.Tool\.[a-z]")]
    private static partial Regex ToolOfOnePlatform();

    [GeneratedRegex(@"^```csharp\r?\n(?<code>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex FirstExample();

    [GeneratedRegex(@"#:package \S+")]
    private static partial Regex ScriptPackage();

    /// <summary>The port and the generation of a silo in its log.</summary>
    [GeneratedRegex(@"SiloAddress S127\.0\.0\.1:(?<port>11111:\d+)", RegexOptions.ExplicitCapture)]
    private static partial Regex SiloAddress();

    /// <summary>Publishes a program and checks what it prints. Returns the output of the build.</summary>
    private async Task<string> PublishTrimmedAsync(string program, string said)
    {
        await workshop.WithPackagesAsync();
        var folder = workshop.NewFolder();
        File.Copy(Path.Combine(AppContext.BaseDirectory, "Programs", program, "Program.cs"), Path.Combine(folder, "Program.cs"));
        File.Copy(Path.Combine(AppContext.BaseDirectory, "Programs", "Trimmed", "Project.xml"), Path.Combine(folder, "App.csproj"));
        var output = await workshop.SdkAsync(folder, "publish", "--use-current-runtime", "--output", "out");
        Assert.Contains(said, await Workshop.RunAsync(folder, Path.Combine(folder, "out", "App")), StringComparison.Ordinal);
        return output;
    }
}
