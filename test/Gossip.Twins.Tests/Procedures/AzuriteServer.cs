using Gossip.Tests;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Microsoft's emulator of Azure Table. It listens on the router's loopback, to which the router forwards one port.</summary>
internal static class AzuriteServer
{
    private const string Executable = "azurite-table";
    private const int Port = 10002;

    /// <summary>Returns the connection string.</summary>
    public static async Task<string> StartAsync(Machine router)
    {
        var folders = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator);
        Skipping.Unless(
            folders.Any(static folder => File.Exists(Path.Combine(folder, Executable))),
            $"{Executable} is not on PATH: npm install --global azurite.");
        var key = TwinCluster.CreateKey();
        string[] options =
        [
            "--tableHost", "127.0.0.1", "--tablePort", $"{Port}", "--disableTelemetry", "--inMemoryPersistence", "--skipApiVersionCheck", "--silent",
        ];
        var process = await router.StartAsync("Azurite", ["env", $"AZURITE_ACCOUNTS=shop:{key}", Executable, .. options]);
        await router.RunScriptAsync($$"""
            echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
            nft 'table ip azurite { chain incoming { type nat hook prerouting priority -100; tcp dport {{Port}} dnat to 127.0.0.1; }; }'
            """);
        await process.WhenAsync("successfully listens");
        return $"DefaultEndpointsProtocol=http;AccountName=shop;AccountKey={key};TableEndpoint=http://{router.Address}:{Port}/shop";
    }
}
