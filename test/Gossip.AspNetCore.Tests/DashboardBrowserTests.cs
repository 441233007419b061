using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Testing;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Xunit;
using static Gossip.AspNetCore.Tests.DashboardBrowser;

namespace Gossip.AspNetCore.Tests;

/// <summary>Looks at the dashboard with the Chromium of this machine. The long tests leave pictures in <c>artifacts/dashboard</c>.</summary>
[Real]
public sealed class DashboardBrowserTests
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Page_shows_the_cluster_live_and_its_text_as_text()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync(
            ["a", "b", "c", "d", "e", Markup + "f"],
            static options => options.Tags.Add(options.NodeId is "a" or "b" ? "web" : "worker"),
            cancellationToken: Cancel);
        await cluster["a"].UpdateAsync(static update => update.AddTag(Markup), Cancel);
        await cluster["c"].UpdateAsync(static update => update.Set("<b>key", Markup + "value"), Cancel);
        await cluster.RunAsync(cluster["b"].Topics.SubscribeAsync("&lt;orders.*", static (_, _) => default, new() { QueueGroup = "billing" }, Cancel), Cancel);
        await using var held = await cluster.RunAsync(cluster["b"].Locks.AcquireAsync("nightly-import", cancellationToken: Cancel), Cancel);
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        await cluster.AddAsync(Markup + "g", cancellationToken: Cancel); // before the page is open
        await cluster.UntilAsync(() => cluster["a"].View.InState(MemberState.Alive).Count() == 7, cancellationToken: Cancel);
        var page = await browser.OpenAsync(application.Urls.First());

        await Expect(page, "h1").ToHaveTextAsync(cluster["a"].Options.ClusterName);
        await Expect(page, "#alive").ToHaveTextAsync("7 alive");
        await Expect(page, "#rows .name").ToHaveTextAsync([Markup + "f", Markup + "g", "a", "b", "c", "d", "e"]);
        await Expect(page, "#rows .metadata li").ToHaveTextAsync([$"<b>key {Markup}value"]);
        await Expect(page, "#events").ToContainTextAsync(Markup + "g joined");
        await Expect(page, "#topics").ToHaveTextAsync("&lt;orders.* group billingb");
        await Expect(page, "#locks").ToHaveTextAsync("nightly-importb");
        await Expect(page, "#voters .Alive").ToHaveCountAsync(6);
        await Expect(page, "#shares li >> nth=0").ToHaveTextAsync("application0 B of 51.0 MiB · 0 %");
        await Expect(page, "#orleans").ToBeHiddenAsync();

        await cluster.KillAsync("e");
        await Expect(page, "#others").ToHaveTextAsync("1 dead");
        await Expect(page, "#events").ToContainTextAsync("e was declared dead");
        await Expect(page, "#events").Not.ToContainTextAsync("is now Dead"); // the same as a warning
        await page.Locator(".why summary").First.PressAsync("Enter");
        await Expect(page, "#rows tr >> nth=0").ToContainTextAsync(new Regex("(declared|announced) dead"), new() { UseInnerText = true });

        await page.FillAsync("#filter", "web");
        await Expect(page, "#rows .name").ToHaveTextAsync(["a", "b"]);
        await page.FillAsync("#filter", ">key");
        await Expect(page, "#rows .name").ToHaveTextAsync(["c"]);
        await Expect(page, "main :is(img, b)").ToHaveCountAsync(0);
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    public async Task Page_shows_a_lock_store_that_is_down_while_the_table_works()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
        await cluster.RunAsync(cluster["a"].Store.SetAsync("key", "value", Cancel), Cancel);
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First());
        await Expect(page, "#voters .Alive").ToHaveCountAsync(6);
        await Expect(page, "#quorum, #coordination").ToHaveTextAsync(["available", "available"]);
        await Expect(page, "#troubles").ToBeEmptyAsync();

        cluster.Cut("a");
        await cluster.UntilAsync(() => cluster["a"].View.Present.Count() == 1, cancellationToken: Cancel);
        await Expect(page, "#quorum, #coordination").ToHaveTextAsync(["no majority", "no majority"]);
        await Expect(page, "#troubles code").ToHaveTextAsync("gossip table recover");

        await cluster.RunAsync(cluster["a"].TableRecovery.RecoverAsync(Cancel), Cancel);
        await Expect(page, "#quorum, #coordination").ToHaveTextAsync(["available", "no majority"]);
        await Expect(page, "#troubles strong").ToHaveTextAsync("The store has no majority.");
        await Expect(page, "#troubles code").ToHaveTextAsync("gossip table recover");
        await Expect(page, "#voters tr").ToHaveTextAsync(["ain memoryin memory", "b–missing", "c–missing"]);
        await Expect(page, "#locks-note").ToHaveTextAsync("The locks cannot be read at present.");
        await SaveAsync(page, "down");
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    public async Task Page_advises_no_recovery_that_the_node_does_not_advise()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First());
        await Expect(page, "#quorum").ToHaveTextAsync("available");

        // A real node is in this state only for a moment.
        var shown = await page.EvaluateAsync<string>("""
            () => {
              showTroubles({ ...latest.table, hasQuorum: false, diagnosis: 'b has not opened its store yet.' }, [], []);
              return at('troubles').textContent;
            }
            """);

        Assert.Equal("The table has no majority.b has not opened its store yet.", shown);
    }

    [Fact]
    public async Task Page_reconnects_after_502_and_after_silence()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        await using var proxy = await FailingProxy.StartAsync(application.Urls.First());
        var page = await browser.OpenAsync(proxy.Url, prepare: static page => page.Clock.InstallAsync());
        await Expect(page, "#live").ToHaveTextAsync("live");

        proxy.IsDown = true;
        await SkipAheadAsync(() => Task.FromResult(proxy.Refused >= 2));
        await Expect(page, "#stale").ToContainTextAsync("may be outdated", new() { UseInnerText = true });
        await Expect(page, "#stale").ToBeVisibleAsync();
        await Expect(page, "#live").ToHaveTextAsync("reconnecting");
        await Expect(page, "#alive").ToHaveTextAsync("1 alive");
        await SaveAsync(page, "stale");

        await cluster["a"].UpdateAsync(static update => update.AddTag("after-502"), Cancel);
        proxy.IsDown = false;
        await Expect(page, "#rows").ToContainTextAsync("after-502");
        await Expect(page, "#stale").ToBeHiddenAsync();

        proxy.Silence();
        await cluster["a"].UpdateAsync(static update => update.AddTag("after-silence"), Cancel);
        await SkipAheadAsync(() => page.Locator("#stale").IsVisibleAsync());
        await Expect(page, "#rows").ToContainTextAsync("after-silence");
        await Expect(page, "#live").ToHaveTextAsync("live");

        // Moves the page's clock on, so that the test does not wait for its pauses.
        Task SkipAheadAsync(Func<Task<bool>> until) => Awaiting.UntilAsync(async () =>
        {
            await page.Clock.FastForwardAsync(1000);
            return await until();
        });
    }

    /// <summary>To renew the manual's picture, run this test and copy <c>artifacts/dashboard/light.png</c> to <c>docs/operations/dashboard.png</c>.</summary>
    [Fact]
    [Long]
    public async Task Page_shows_real_silos_and_fits_its_window()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        await using var shop = await Shop.StartAsync(cluster);
        var page = await browser.OpenAsync(cluster.Hosts<WebApplication>()[0].Urls.First());
        await Expect(page, "#alive").ToHaveTextAsync("6 alive");
        await cluster.KillAsync(cluster[^1]);
        await cluster.Hosts<WebApplication>()[0].Services.GetRequiredService<GossipNode>()
            .SetMetadataAsync("orleans.cordon", "draining", TestContext.Current.CancellationToken);

        await Expect(page, "h1").ToHaveTextAsync("shop");
        await Expect(page, "#others").ToHaveTextAsync("1 dead");
        await Expect(page, "#silos li").ToHaveTextAsync([.. cluster.Hosts<WebApplication>().Select(static (host, index) =>
            $"web-{index + 1} {host.Services.GetRequiredService<Orleans.Runtime.ILocalSiloDetails>().SiloAddress.Endpoint}"
            + $"{(index == 0 ? " draining" : "")}Active")]);
        await Expect(page, "#topics li").ToHaveTextAsync(
            ["prices.> web-1, web-2, web-3", "orders.*.created group billingworker-1, worker-2", "images.resize requestsworker-2"]);
        await Expect(page, "#fullest").ToHaveTextAsync("fullest share at 12 %");
        for (var update = 0; update < 6; update++) // the rates need traffic
        {
            var time = await page.EvaluateAsync<double>("latest.time");
            await shop.TradeAsync(100 + (update % 3 * 20));
            await page.WaitForFunctionAsync("time => latest.time > time", time, new() { PollingInterval = 50, Timeout = 60_000 });
        }

        await FitAsync(browser, page, "light");
        await page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await FitAsync(browser, page, "dark");
        await page.SetViewportSizeAsync(360, 800);
        await FitAsync(browser, page, "phone");
    }

    [Fact]
    [Long]
    public async Task Page_stays_short_with_200_members_and_opens_by_keyboard()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var states = string.Join(',', Enumerable.Range(1, 10).Select(static tick => JsonSerializer.Serialize(State(200, tick))));
        var page = await browser.OpenAsync(application.Urls.First(), page => page.AddInitScriptAsync(
            $"window.EventSource = class {{ constructor() {{ setTimeout(() => [{states}].forEach(data => this.onmessage({{ data }}))); }} close() {{ }} }};"));

        await Expect(page, "#rows tr").ToHaveCountAsync(12);
        await Expect(page, "#rows .state >> nth=0").ToHaveTextAsync("Dead");
        await FitAsync(browser, page, "many");
        await page.SetViewportSizeAsync(360, 800);
        await FitAsync(browser, page, "many-phone");

        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.TypeAsync("web-19");
        await Expect(page, "#rows .name").ToHaveTextAsync(["web-199", "web-19", "web-190", "web-193", "web-196"]);
        await page.FillAsync("#filter", "");
        await page.Locator("#rows-more").PressAsync("Enter");
        await Expect(page, "#rows tr").ToHaveCountAsync(200);
        await Expect(page, "#rows-more").ToBeFocusedAsync();
    }

    private static async Task SaveAsync(IPage page, string name)
    {
        if (LongAttribute.IsWanted)
        {
            await page.ScreenshotAsync(new() { Path = Path.Combine(RepositoryFile.Folder, "artifacts", "dashboard", name + ".png"), FullPage = true });
        }
    }

    private static async Task FitAsync(DashboardBrowser browser, IPage page, string name)
    {
        await SaveAsync(page, name);
        Assert.Equal(0, await page.EvaluateAsync<int>("document.documentElement.scrollWidth - innerWidth"));
        Assert.Empty(browser.Complaints);
    }

    /// <summary>An invented cluster, as the page gets it: a few members have failed, and some texts are long.</summary>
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
            cluster = "orders-" + new string('x', 60),
            events = Enumerable.Range(0, 100)
                .Select(index => new { time = 1_800_000_000_000 - (index * 1000), kind = "Alive", member = Name(index), text = "joined" }),
            silos = Enumerable.Range(0, members)
                .Select(index => new { name = Name(index), address = Address(index), status = index == 5 ? "ShuttingDown" : "Active" }),
            areSilosCurrent = true,
            topics = Enumerable.Range(0, 200)
                .Select(
                    index => new { pattern = "orders." + new string('x', 90 - (index % 6 * 15)), count = 50, members = new[] { Name(0), Name(1), Name(2) } }),
            hasMoreTopics = true,
            areLocksKnown = true,
            members = Enumerable.Range(0, members).Select(index => new
            {
                id = Id(index),
                name = Name(index),
                address = Address(index),
                state = Condition(index),
                isLocal = index == 0,
                version = "2.4.1",
                metadata = Enumerable.Range(0, index % 5).Select(key => new { key = $"key{key}", value = new string('v', index == 1 ? 120 : 8) }),
                metadataCount = index % 5,
                tags = index % 3 == 0 ? new[] { "web", "eu-west" } : ["worker", "eu-west", index % 2 == 0 ? "gpu" : "cpu"],
                why = Condition(index) == "Dead"
                    ? new[]
                    {
                        new { time = 1_800_000_000_000, text = "did not refute in time and was declared dead (web-1)" },
                        new { time = 1_799_999_998_800, text = "refused a TCP connection (web-1)" },
                    }
                    : [],
                activity = Condition(index) == "Dead"
                    ? null
                    : new
                    {
                        messagesSent = (tick * 180) + (index * tick * 7),
                        messagesReceived = (tick * 160) + (index * tick * 9) + (int)(600 * Math.Sin(tick / 6.0)) + random.Next(90),
                    },
                probed = Condition(index) == "Dead" ? null : Id((index + 1 + random.Next(members - 1)) % members),
                roundTrip = index == 3 ? (double?)null : 0.3 + random.NextDouble(),
            }),
            table = new
            {
                isFounded = true,
                hasQuorum = true,
                version = 4211,
                diagnosis = "",
                voters = Enumerable.Range(0, 3)
                    .Select(index => new { id = Id(index), name = Name(index), address = Address(index), state = "Serving", isDurable = true }),
            },
            locks = new[]
            {
                new { name = "nightly-import", id = Id(1), holder = Name(1), address = Address(1), token = 17, isShared = false },
                new { name = "leader/billing", id = Id(4), holder = Name(4), address = Address(4), token = 12, isShared = false },
            },
        });
    }
}
