using Microsoft.Extensions.Hosting;

namespace Gossip.SiloProgram.Shop;

/// <summary>The application on which the manual's procedures are followed. Its settings are in appsettings.json.</summary>
internal static class ShopProgram
{
    /// <param name="arguments">The role, and then the calls of its setup.</param>
    public static async Task RunAsync(string[] arguments)
    {
        using var host = Setup.Build(Enum.Parse<ShopRole>(arguments[0]), [.. arguments[1..].Select(Enum.Parse<Call>)]);
        await host.StartAsync();
        Console.WriteLine(ShopProtocol.Started);
        new Thread(new Verbs(host.Services).Serve) { IsBackground = true }.Start();
        await host.WaitForShutdownAsync();
    }
}
