using System.Globalization;
using System.Net.Sockets;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Wire;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests nodes behind nginx with the configuration of docs/operations/discovery.md.</summary>
[Real]
public sealed class NginxTests
{
    [Theory]
    [InlineData("ws", true)]
    [InlineData("http", true)]
    [InlineData("http", false)]
    [InlineData("ws", false)] // the upgrade gets lost, and the nodes turn to requests
    public async Task Nodes_exchange_messages_through_nginx(string scheme, bool passesUpgrades)
    {
        var cluster = LocalCluster.NewName();
        var ports = FreePorts.Find(2);
        await using var nginx = await Nginx.StartAsync(ports[0], ports[1], passesUpgrades);
        await using var hidden = await WebNode.StartAsync(
            cluster, null, reachedAt: string.Create(CultureInfo.InvariantCulture, $"{scheme}://127.0.0.1:{ports[0]}/gossip"), port: ports[1]);
        await using var open = await WebNode.StartAsync(cluster, hidden.Url);
        await LocalCluster.FormedAsync(hidden.Node, open.Node);
        await WebNode.TalkAsync(open.Node, hidden.Node);
        await WebNode.TalkAsync(hidden.Node, open.Node);
    }

    private sealed class Nginx(TestProcess process, DirectoryInfo folder) : IAsyncDisposable
    {
        public static async Task<Nginx> StartAsync(int port, int target, bool passesUpgrades)
        {
            var folder = Directory.CreateTempSubdirectory("gossip-nginx-");
            var file = Path.Combine(folder.FullName, "nginx.conf");
            await File.WriteAllTextAsync(file, Configuration(port, target, passesUpgrades), WebNode.Cancel);
            try
            {
                return new Nginx(
                    await TestProcess.StartServerAsync("nginx", "nginx", ["-p", folder.FullName, "-c", file, "-e", "stderr"], AcceptsAsync),
                    folder);
            }
            catch
            {
                folder.Delete(recursive: true);
                throw;
            }

            async Task<bool> AcceptsAsync()
            {
                using var client = new TcpClient();
                return await Record.ExceptionAsync(() => client.ConnectAsync("127.0.0.1", port, WebNode.Cancel).AsTask()) is null;
            }
        }

        public async ValueTask DisposeAsync()
        {
            await process.DisposeAsync();
            folder.Delete(recursive: true);
        }

        /// <summary>The server of the document, at other ports, in one process that leaves nothing behind.</summary>
        private static string Configuration(int port, int target, bool passesUpgrades)
        {
            var document = RepositoryFile.Read("docs", "operations", "discovery.md").Split("```nginx\n")[1].Split("```")[0]
                .Replace("listen 80;", string.Create(CultureInfo.InvariantCulture, $"listen 127.0.0.1:{port};"), StringComparison.Ordinal)
                .Replace(":8080", string.Create(CultureInfo.InvariantCulture, $":{target}"), StringComparison.Ordinal);
            var server = passesUpgrades
                ? document
                : string.Join('\n', document.Split('\n').Where(static line => !line.Contains("http_", StringComparison.Ordinal)));
            var folders = string.Concat(((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(static name => $"{name}_temp_path {name};\n"));
            return $"daemon off;\nmaster_process off;\npid pid;\nevents {{}}\nhttp {{\naccess_log off;\n{folders}{server}}}\n";
        }
    }
}
