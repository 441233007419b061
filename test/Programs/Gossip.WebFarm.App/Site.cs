namespace Gossip.WebFarm.App;

/// <summary>An application without addresses, which tests run through a <c>WebApplicationFactory</c>.</summary>
internal sealed class Site
{
    private static Task Main(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.Logging.ClearProviders();

        // The node does not start, so that a failing test touches no default port.
        builder.Services.AddGossipNode(static options => options.Table = new TableOptions { DataDirectory = "data" });
        return builder.Build().RunAsync();
    }
}
