using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Testing;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Looks at the dashboard with the Chromium of this machine. Pictures are in <c>artifacts/dashboard</c>; <c>docs/dashboard.png</c> is one of them.</summary>
public sealed class DashboardBrowserTests : IAsyncDisposable
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    private static readonly string[] Flags = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];

    private readonly List<string> _complaints = [];
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private async Task LaunchAsync()
    {
        var chromium = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Select(static folder => Path.Combine(folder, "chromium")).FirstOrDefault(File.Exists);
        Skipping.Unless(chromium is not null, "There is no chromium on PATH. On Debian: apt-get install chromium.");
        Assertions.SetDefaultExpectTimeout(60_000); // the usual 5 s are too short on a busy machine
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium, Args = Flags });
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }

    [Fact]
    public async Task Page_shows_members_deaths_locks_and_voters_live()
    {
        await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync(["a", "b", "c", "d", "e", Markup + "f"], static options => options.Tags.Add(options.NodeId is "a" or "b" ? "web" : "worker"), cancellationToken: Cancel);
        await cluster["a"].UpdateAsync(static update => update.AddTag(Markup), Cancel);
        await using var held = await cluster.RunAsync(cluster["b"].Locks.AcquireAsync("nightly-import", cancellationToken: Cancel), Cancel);
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await OpenAsync(application, ColorScheme.Light, 1280, 860);

        await Assertions.Expect(page.Locator("#alive")).ToHaveTextAsync("6 alive");
        await Assertions.Expect(page.Locator("#rows")).ToContainTextAsync(Markup);
        await Assertions.Expect(page.Locator("#locks")).ToHaveTextAsync("nightly-importb");
        await Assertions.Expect(page.Locator("#rows .name")).ToHaveTextAsync([Markup + "f", "a", "b", "c", "d", "e"]);
        await Assertions.Expect(page.Locator("#voters li")).ToHaveCountAsync(3);
        await Assertions.Expect(page.Locator("#shares li").First).ToHaveTextAsync("application0 % of 51.0 MiB", new() { Timeout = 60_000 });

        await cluster.KillAsync("e");
        await Assertions.Expect(page.Locator("#others")).ToHaveTextAsync("1 dead", new() { Timeout = 60_000 });
        await Assertions.Expect(page.Locator("#rows tr").First).ToContainTextAsync("Dead");
        await page.Locator("summary").First.ClickAsync();
        await Assertions.Expect(page.Locator("#rows tr").First).ToContainTextAsync(new Regex("(declared|announced) dead"));

        await page.FillAsync("#filter", "web");
        await Assertions.Expect(page.Locator("#rows tr:visible")).ToHaveCountAsync(2);
        Assert.Empty(_complaints);
    }

    [Theory]
    [Long]
    [InlineData("light", 1280, 800, 12)]
    [InlineData("dark", 1280, 860, 12)]
    [InlineData("phone", 390, 844, 12)]
    [InlineData("many", 1280, 860, 200)]
    [InlineData("many-phone", 390, 844, 200)]
    public async Task Page_fits_its_window(string name, int width, int height, int members)
    {
        await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await OpenAsync(application, name == "dark" ? ColorScheme.Dark : ColorScheme.Light, width, height, members);

        await Assertions.Expect(page.Locator("#rows tr")).ToHaveCountAsync(members);
        await Assertions.Expect(page.Locator("#rate")).Not.ToHaveTextAsync("–");
        Assert.Equal(0, await page.EvaluateAsync<int>("document.documentElement.scrollWidth - innerWidth"));
        Assert.Empty(_complaints);
        var folder = Directory.CreateDirectory(Path.Combine(RepositoryFile.Folder, "artifacts", "dashboard")).FullName;
        await page.ScreenshotAsync(new() { Path = Path.Combine(folder, name + ".png") });
    }

    /// <summary>A cluster at work, as the page gets it. The states of a few members are bad.</summary>
    private static string State(int members, int tick)
    {
        var random = new Random(members + tick);
        string Address(int index) => string.Create(CultureInfo.InvariantCulture, $"10.0.{index / 100}.{10 + (index % 100)}:11511");
        string Name(int index) => string.Create(CultureInfo.InvariantCulture, $"{(index % 3 == 0 ? "web" : "worker")}-{index + 1}");
        string Id(int index) => string.Create(CultureInfo.InvariantCulture, $"{(index + 1) * 7919:x8}-0000-4000-8000-000000000000");
        string Condition(int index) => index == members - 2 ? "Dead" : index == members / 2 ? "Suspect" : "Alive";
        return JsonSerializer.Serialize(new
        {
            time = 1_800_000_000_000 + (tick * 1000),
            state = "Running",
            allowsChanges = false,
            members = Enumerable.Range(0, members).Select(index => new
            {
                id = Id(index),
                name = Name(index),
                address = Address(index),
                state = Condition(index),
                isLocal = index == 0,
                version = "2.4.1",
                tags = index % 3 == 0 ? new[] { "web", "eu-west" } : ["worker", "eu-west", index % 2 == 0 ? "gpu" : "cpu"],
                why = Condition(index) == "Dead" ? new[] { "14:02:11.204 did not answer a direct probe (web-1)", "14:02:11.206 refused a TCP connection (web-1)", "14:02:12.410 did not refute in time and was declared dead (web-1)" } : [],
                activity = Condition(index) == "Dead" ? null : new { messagesSent = (tick * 180) + (index * tick * 7), messagesReceived = (tick * 160) + (index * tick * 9) + (int)(600 * Math.Sin(tick / 6.0)) + random.Next(90) },
                probed = Condition(index) == "Dead" ? null : Id((index + 1 + random.Next(members - 1)) % members),
                roundTrip = index == 3 ? (double?)null : 0.3 + random.NextDouble(),
            }),
            table = new { hasQuorum = true, version = 4211, diagnosis = "", voters = Enumerable.Range(0, 3).Select(index => new { id = Id(index), name = Name(index), address = Address(index), state = "Serving", isDurable = true }) },
            locks = new[] { new { name = "nightly-import", id = Id(1), holder = Name(1), address = Address(1), token = 17, isShared = false }, new { name = "leader/billing", id = Id(4), holder = Name(4), address = Address(4), token = 12, isShared = false } },
        });
    }

    /// <summary>Opens the page, with the states of the application or with invented ones.</summary>
    private async Task<IPage> OpenAsync(WebApplication application, ColorScheme scheme, int width, int height, int members = 0)
    {
        var page = await _browser!.NewPageAsync(new() { ColorScheme = scheme, ViewportSize = new() { Width = width, Height = height } });
        page.Console += (_, message) => _complaints.Add(message.Text);
        page.PageError += (_, error) => _complaints.Add(error);
        page.Dialog += (_, dialog) => _complaints.Add(dialog.Message);
        if (members > 0)
        {
            var states = string.Join(',', Enumerable.Range(1, 60).Select(tick => JsonSerializer.Serialize(State(members, tick))));
            await page.AddInitScriptAsync($"window.EventSource = class {{ constructor() {{ setTimeout(() => [{states}].forEach(data => this.onmessage({{ data }}))); }} }};");
        }

        await page.GotoAsync(application.Urls.First() + "/cluster");
        return page;
    }
}
