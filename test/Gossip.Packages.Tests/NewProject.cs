using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>A project that the SDK's template made in a workshop.</summary>
internal sealed class NewProject
{
    private readonly Workshop _workshop;
    private readonly string _folder;

    private NewProject(Workshop workshop, string folder) => (_workshop, _folder) = (workshop, folder);

    /// <summary>Creates a project from a template, and gives it the program of that name in <c>Programs</c>.</summary>
    public static async Task<NewProject> CreateAsync(Workshop workshop, string template, string program) =>
        await WriteAsync(workshop, template, await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Programs", program, "Program.cs")));

    /// <summary>Creates a project from a template, and gives it a program.</summary>
    public static async Task<NewProject> WriteAsync(Workshop workshop, string template, string code)
    {
        var folder = workshop.NewFolder();
        await workshop.SdkAsync(folder, "new", template, "--name", "App", "--output", ".", "--no-restore");
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), code);
        return new NewProject(workshop, folder);
    }

    public Task AddPackageAsync(string package) => _workshop.SdkAsync(_folder, "add", "package", package);

    /// <summary>The build restores it.</summary>
    public Task AddPackageAsync(string package, string version) => _workshop.SdkAsync(_folder, "add", "package", package, "--version", version, "--no-restore");

    public Task AddReferenceAsync(string project) => _workshop.SdkAsync(_folder, "add", "reference", project);

    /// <summary>Restores the project as a native publish does. That step fails if a referenced project refuses native compilation.</summary>
    public Task RestoreNativeAsync() => _workshop.SdkAsync(_folder, "restore", "--use-current-runtime", "-p:PublishAot=true");

    /// <summary>Builds the program, and returns its path.</summary>
    public async Task<string> BuildAsync()
    {
        await _workshop.SdkAsync(_folder, "build", "--output", "out");
        return Path.Combine(_folder, "out", "App.dll");
    }

    /// <summary>Demands that the build fails, and returns its output.</summary>
    public async Task<string> FailBuildAsync()
    {
        var (exitCode, output) = await _workshop.TrySdkAsync(_folder, "build", "--output", "out");
        Assert.NotEqual(0, exitCode);
        return output;
    }

    /// <summary>Compiles the program ahead of time, and returns its path and the output of the compiler.</summary>
    public async Task<(string Program, string Output)> PublishNativeAsync()
    {
        var output = await _workshop.SdkAsync(
            _folder, "publish", "--use-current-runtime", "-p:PublishAot=true", "-p:RunAnalyzers=true", "-p:DebugType=none", "--output", "out");
        return (Path.Combine(_folder, "out", "App"), output);
    }

    /// <summary>Builds and runs the program, and returns its output.</summary>
    public async Task<string> RunAsync(params int[] ports) =>
        await Workshop.RunAsync(_folder, "dotnet", [await BuildAsync(), .. ports.Select(static port => $"{port}")]);
}
