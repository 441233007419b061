using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Samples;
using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>Lets the Prometheus of this machine read the metrics of the sample.</summary>
[Long]
[Collection(SamplesAlone.Name)]
public sealed partial class ObservabilityTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_panel_and_alert_has_data()
    {
        var prometheus = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(static folder => Path.Combine(folder, "prometheus"))
            .FirstOrDefault(File.Exists);
        Skipping.Unless(prometheus is not null, "There is no prometheus on PATH. On Debian: apt-get install prometheus.");
        var ports = FreePorts.Find(2);
        var (metrics, server) = (Local(ports[0]), Local(ports[1]));
        var folder = Directory.CreateTempSubdirectory("gossip-prometheus-");
        try
        {
            File.WriteAllText(
                Path.Combine(folder.FullName, "prometheus.yml"),
                Read("prometheus.yml").Replace("nodes:9464", metrics, StringComparison.Ordinal).Replace("5s", "1s", StringComparison.Ordinal));
            File.WriteAllText(Path.Combine(folder.FullName, "alerts.yml"), Read("alerts.yml"));
            await using var sample = SampleProcess.Start("Observability", "--urls", $"http://{metrics}");
            await sample.WhenAsync(static output => output.Contains("ready", StringComparison.Ordinal));
            await using var reader = TestProcess.Start(
                prometheus,
                "--config.file", Path.Combine(folder.FullName, "prometheus.yml"), "--storage.tsdb.path",
                Path.Combine(folder.FullName, "data"), "--web.listen-address", server);
            await reader.WhenAsync(static output => output.Contains("ready to receive web requests", StringComparison.Ordinal));

            using var client = new HttpClient { BaseAddress = new Uri($"http://{server}") };
            var started = TimeProvider.System.GetTimestamp();
            var missing = Queries();
            Assert.True(missing.Count > 30);
            while (missing.Count > 0 && TimeProvider.System.GetElapsedTime(started) < Patience)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), Token);
                foreach (var query in missing.ToArray())
                {
                    if (await HasDataAsync(client, query))
                    {
                        missing.Remove(query);
                    }
                }
            }

            Assert.Empty(missing);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static string Local(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");

    private static string Read(string file) => RepositoryFile.Read("samples", "Observability", file);

    /// <summary>The queries of all panels, and those of all alerts without their limits: nothing is wrong in the sample, so no limit is exceeded.</summary>
    private static List<string> Queries()
    {
        using var dashboard = JsonDocument.Parse(Read("grafana-dashboard.json"));
        var panels = dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .SelectMany(static panel => panel.GetProperty("targets").EnumerateArray())
            .Select(static target => target.GetProperty("expr").GetString()!.Replace("$__rate_interval", "10s", StringComparison.Ordinal));
        var alerts = Alert().Matches(Read("alerts.yml")).Select(static alert => alert.Groups["value"].Value).ToList();
        Assert.Equal(Read("alerts.yml").Split("- alert:").Length - 1, alerts.Count); // a comparison that the expression does not match would leave one out
        return [.. panels, .. alerts];
    }

    private static async Task<bool> HasDataAsync(HttpClient client, string query)
    {
        using var answer = JsonDocument.Parse(await client.GetStringAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}", Token));
        return answer.RootElement.GetProperty("data")
            .GetProperty("result")
            .EnumerateArray()
            .Any(static sample => sample.GetProperty("value")[1].GetString() != "NaN");
    }

    [GeneratedRegex(@"expr: (?<value>.*) [<>] [\d.]+$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Alert();
}
