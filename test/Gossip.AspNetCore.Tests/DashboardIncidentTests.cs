using System.Text.RegularExpressions;
using Gossip.Operations;
using Gossip.Silos;
using Gossip.Testing;
using Microsoft.Playwright;
using Xunit;
using static Gossip.AspNetCore.Tests.DashboardBrowser;

namespace Gossip.AspNetCore.Tests;

/// <summary>What on-call sees on the page, and can do with it, while something is wrong.</summary>
[Real]
public sealed class DashboardIncidentTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Card_names_the_stuck_streams_through_a_reverse_proxy()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        BacklogRow[] waiting =
        [
            new("events", "orders", "4711", "invoice", Events: 3, Bytes: 300, DateTimeOffset.UtcNow.AddHours(-30), First: "1.0", "<b>poison"),
            new("events", "orders", "fresh", "invoice", Events: 1, Bytes: 100, DateTimeOffset.UtcNow.AddMinutes(10), First: "2.0"),
        ];
        cluster["a"].BacklogRequests.Serve((_, _, _) => Task.FromResult(new BacklogReply { Streams = waiting }));
        await cluster.RunAsync(StreamReaderMetadata.AnnounceAsync(cluster["a"].Context, "events", isReading: true, Cancel), Cancel);
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        await using var proxy = await FailingProxy.StartAsync(application.Urls.First());

        var page = await browser.OpenAsync(proxy.Url);

        await Expect(page, "#streams li").ToHaveTextAsync([new Regex(@"^events/orders/4711 waits for invoice\d+ h · 3 events<b>poison$")]);
        waiting = [];
        await Expect(page, "#stuck").ToBeHiddenAsync();
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    public async Task Partition_gives_one_banner_whose_command_can_be_copied_and_marks_the_figures_of_the_store()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
        await cluster.RunAsync(cluster["a"].Store.SetAsync("key", "value", Cancel), Cancel);
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First());
        await Expect(page, "#fullest").ToContainTextAsync("fullest share at");

        cluster.Cut("a");
        await cluster.UntilAsync(() => cluster["a"].View.Present.Count() == 1, cancellationToken: Cancel);

        await Expect(page, "#troubles strong").ToHaveTextAsync(["The table and the store have no majority."]);
        await Expect(page, "#troubles p >> nth=0").ToHaveTextAsync(new Regex("^Check that b runs, .* Check that c runs"));
        await Expect(page, "#fullest").ToHaveTextAsync("its size is not known");
        await Expect(page, "#store:not(.outdated):visible").ToHaveCountAsync(0);

        await page.Locator("#troubles summary").PressAsync("Enter");
        await page.Locator("#troubles code").SelectTextAsync();
        await page.Locator("#troubles summary").FocusAsync();
        await UntilUpdatedAsync(page, updates: 2);
        Assert.Equal("gossip table recover", await page.EvaluateAsync<string>("getSelection().toString()"));
        await Expect(page, "#troubles details[open] summary").ToBeFocusedAsync();

        cluster.Heal();
        await cluster.UntilAsync(() => cluster["a"].View.Present.Count() == 3, cancellationToken: Cancel);
        await Expect(page, "#fullest").ToContainTextAsync("fullest share at");
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    public async Task Killed_voters_are_to_be_started_and_their_reasons_begin_with_the_latest_in_the_zone_of_the_viewer()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First());
        await Expect(page, "#quorum").ToHaveTextAsync("available");

        await cluster.KillAsync("b");
        await cluster.KillAsync("c");
        await cluster.UntilAsync(() => cluster["a"].View.InState(MemberState.Dead).Count() == 2, cancellationToken: Cancel);

        await Expect(page, "#troubles p >> nth=0").ToHaveTextAsync("Start b again: its process has ended. Start c again: its process has ended.");
        await Expect(page, "#rows .why li >> nth=0").ToContainTextAsync("dead");
        var time = DateTimeOffset.FromUnixTimeMilliseconds(
            (long)await page.EvaluateAsync<double>("latest.members.find(each => each.name === 'b').why[0].time"));
        await Expect(page, "#rows .why time >> nth=0").ToContainTextAsync($"{time.ToOffset(TimeSpan.FromHours(5.5)):HH':'mm':'ss}");
    }

    [Fact]
    public async Task Frozen_node_is_not_called_live_for_more_than_5_s()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First(), static async page =>
        {
            await page.Clock.InstallAsync();
            await page.AddInitScriptAsync("window.EventSource = class extends EventSource { constructor(url) { super(url); window.source = this; } };");
        });
        await Expect(page, "#live").ToHaveTextAsync("live");

        await page.EvaluateAsync("source.onmessage = null");
        await page.Clock.FastForwardAsync(5000);

        Assert.Equal("reconnecting", await page.Locator("#live").TextContentAsync());
    }

    [Fact]
    public async Task Filter_finds_a_pair_and_two_words_and_says_what_it_has_not_searched()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync(
            ["a", "b", "c"],
            static options =>
            {
                options.Tags.Add(options.NodeId == "a" ? "web" : "worker");
                options.Metadata["region"] = options.NodeId == "c" ? new string('x', 400) : "eu";
            },
            cancellationToken: Cancel);
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First());

        await page.FillAsync("#filter", "region=eu");
        await Expect(page, "#rows .name").ToHaveTextAsync(["a", "b"]);
        await page.FillAsync("#filter", "worker region=eu");
        await Expect(page, "#rows .name").ToHaveTextAsync(["b"]);
        await Expect(page, "#rows-note").ToContainTextAsync("Only a part of the metadata of 1 other member was searched.");
    }

    [Fact]
    public async Task Replaced_runs_have_the_name_of_their_node_and_come_after_the_silo_that_is_down()
    {
        await using var browser = await LaunchAsync();
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await DashboardTests.StartAsync(cluster["a"]);
        var page = await browser.OpenAsync(application.Urls.First());
        await Expect(page, "#live").ToHaveTextAsync("live");
        SiloEntry[] rows =
        [
            .. Enumerable.Range(1, 6).Select(static run => Row($"Silo_{run}", "Dead", $"10.0.0.1:11111@{run}", node: null)),
            Row("Silo_7", "Active", "10.0.0.1:11111@7", "web-1"),
            Row("Silo_8", "Dead", "10.0.0.2:11111@1", "web-2"),
        ];
        var silos = SiloViewModel.List(rows).Select(static silo => new { name = silo.Name, status = silo.Status, address = silo.Address });

        var shown = await page.EvaluateAsync<string[]>(
            "silos => { showLists({ ...latest, silos }); return [...at('silos').children].map(row => row.textContent); }", silos.ToArray());

        Assert.Equal(["web-2 10.0.0.2:11111Dead", "web-1 10.0.0.1:11111Active", .. Enumerable.Repeat("web-1 10.0.0.1:11111Replaced", 4)], shown);

        static SiloEntry Row(string name, string status, string address, string? node) =>
            new(name, status, address, GatewayPort: null, Host: null, Started: null) { Node = node };
    }

    private static async Task UntilUpdatedAsync(IPage page, int updates)
    {
        for (var update = 0; update < updates; update++)
        {
            var time = await page.EvaluateAsync<double>("latest.time");
            await page.WaitForFunctionAsync("time => latest.time > time", time, new() { PollingInterval = 50, Timeout = 60_000 });
        }
    }
}
