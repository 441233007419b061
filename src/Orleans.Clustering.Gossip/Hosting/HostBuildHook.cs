using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Changes a host's services after the application's last registration. A builder has no callback for that but its diagnostic event, which
/// <c>WebApplicationFactory</c> uses too. <c>ConfigureContainer</c> would replace the application's choice of a container.
/// </summary>
internal sealed class HostBuildHook : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const string ListenerName = "Microsoft.Extensions.Hosting";
    private const string EventName = "HostBuilding";

    private static readonly HostBuildHook Instance = new();

    private HostBuildHook() => DiagnosticListener.AllListeners.Subscribe(this); // for the life of the process; it holds no builder

    /// <summary>Sets the action that runs when this host is built.</summary>
    public static void RunLast(IHostApplicationBuilder builder, Action<HostBuilderContext, IServiceCollection> action) => builder.Properties[Instance] = action;

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == ListenerName)
        {
            value.Subscribe(this, static name => name == EventName); // ends with the listener, which lasts for one build
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: EventName, Value: IHostBuilder builder } && builder.Properties.TryGetValue(this, out var action))
        {
            builder.ConfigureServices((Action<HostBuilderContext, IServiceCollection>)action);
        }
    }

    public void OnCompleted()
    {
        // Nothing is kept for a listener.
    }

    public void OnError(Exception error)
    {
        // A DiagnosticListener never reports an error.
    }
}
