using System.Reflection;

namespace Gossip.Packages.Tests;

/// <summary>Facts about the build that these tests belong to. The project file has their values.</summary>
internal static class Build
{
    /// <summary>The root folder of the repository.</summary>
    public static string Checkout { get; } = Read(nameof(Checkout));

    /// <summary>The assembly of the SDK's compiler server.</summary>
    public static string CompilerServer { get; } = Read(nameof(CompilerServer));

    /// <summary>The folder with the packages that the build has restored.</summary>
    public static string PackageCache { get; } = Read(nameof(PackageCache));

    /// <summary>The version of Microsoft.Orleans.* that the provider is built with, and asks for.</summary>
    public static string OrleansVersion { get; } = Read(nameof(OrleansVersion));

    private static string Read(string name) =>
        typeof(Build).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => string.Equals(metadata.Key, name, StringComparison.Ordinal)).Value!;
}
