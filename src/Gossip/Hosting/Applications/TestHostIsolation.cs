using System.Reflection;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Keeps an application that an integration test or a build runs away from other processes, and from the project's folder.</summary>
internal static partial class TestHostIsolation
{
    /// <summary>
    /// Whether the host belongs to ASP.NET Core's tests or to its OpenAPI generator. Both are recognised by name, because this package references neither.
    /// </summary>
    public static bool IsTemporary(IServiceCollection services, AssemblyName? program, string? application = null) =>
        program?.Name == "GetDocument.Insider" || services.Any(IsTestServer) || IsRunByFactory(program, application);

    public static void Isolate(GossipOptions options, IHostEnvironment? environment, ILogger logger)
    {
        if (options.GuessesSeeds() && options is { Client: true } or { BindAddress: null, AdvertiseAddress: null, WebOnly: false })
        {
            options.BindAddress = "127.0.0.1:0"; // other processes guess only the default ports
            options.IsIsolated = true;
            Isolated(logger);
        }

        if (options.Table?.DataDirectory is { } path && (!Path.IsPathRooted(path) || IsInside(path, environment?.ContentRootPath)))
        {
            options.IgnoresDataDirectory = true;
            InMemory(logger, path);
        }
    }

    private static bool IsTestServer(ServiceDescriptor service) =>
        !service.IsKeyedService && service.ImplementationType?.Namespace == "Microsoft.AspNetCore.TestHost";

    /// <summary>
    /// With Kestrel, a <c>WebApplicationFactory</c> adds no service of its own. It is recognised because the host runs in another program's process, the
    /// test's. That the factory's assembly is loaded proves nothing, because an application may ship and load it.
    /// </summary>
    private static bool IsRunByFactory(AssemblyName? program, string? application) =>
        application != program?.Name && FindLoaded("Microsoft.AspNetCore.Mvc.Testing") is not null && FindLoaded(application)?.EntryPoint is not null;

    private static Assembly? FindLoaded(string? name) => Array.Find(AppDomain.CurrentDomain.GetAssemblies(), assembly => assembly.GetName().Name == name);

    private static bool IsInside(string path, string? folder)
    {
        if (string.IsNullOrEmpty(folder))
        {
            return false;
        }

        var relative = Path.GetRelativePath(folder, path);
        return !Path.IsPathRooted(relative) && relative.Split(Path.DirectorySeparatorChar)[0] != "..";
    }

    [LoggerMessage(113, LogLevel.Information,
        "This node does not look for other nodes, because it runs in a test server or a build. To join a cluster, set Gossip:Seeds.")]
    private static partial void Isolated(ILogger logger);

    [LoggerMessage(114, LogLevel.Information,
        "This node keeps its data in memory instead of '{Directory}', because it runs in a test server "
        + "or a build. To keep the data, set Gossip:Table:DataDirectory to a full path outside the content root.")]
    private static partial void InMemory(ILogger logger, string directory);
}
