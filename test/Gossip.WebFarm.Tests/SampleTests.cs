using System.Net;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using Gossip.Tests;
using Gossip.Tests.Samples;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace Gossip.WebFarm.Tests;

/// <summary>Plays the sample WebFarm: a proxy and three instances, each a process.</summary>
[Long]
public sealed partial class SampleTests
{
    private static readonly string[] Flags =
    [
        "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sign_in_session_and_chat_go_on_in_a_browser_after_their_instance_is_killed()
    {
        var chromium = $"{Environment.GetEnvironmentVariable("PATH")}".Split(Path.PathSeparator)
            .Select(static folder => Path.Combine(folder, "chromium"))
            .FirstOrDefault(File.Exists);
        Skipping.Unless(chromium is not null, "There is no chromium on PATH. On Debian: apt-get install chromium.");
        await using var farm = SampleProcess.Start("WebFarm");
        SetDefaultExpectTimeout(120_000);
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium, Args = Flags });
        var url = await UrlAsync(farm);
        var (ann, bob) = (await SignInAsync("ann"), await SignInAsync("<b>bob"));
        while (await InstanceAsync(bob) == await InstanceAsync(ann))
        {
            await bob.EvaluateAsync("fetch('/')"); // shifts the proxy's turn
            await bob.ReloadAsync();
        }

        await SayAsync(ann, "hello", bob, "ann: hello");
        var (killed, visits) = (await InstanceAsync(ann), int.Parse(await ann.InnerTextAsync("#visits"), provider: null));
        await farm.WriteLineAsync(killed[^1..]);
        await Expect(ann.Locator("#instance")).ToHaveTextAsync(new Regex($"^web-[^{killed[^1]}]$"));
        await SayAsync(bob, "still there?", ann, "<b>bob: still there?");

        await ann.ReloadAsync();
        await Expect(ann.Locator("#visits")).ToHaveTextAsync($"{visits + 1}");
        await Expect(ann.Locator("#user")).ToHaveTextAsync("ann");
        await Expect(ann.Locator("#online")).ToHaveTextAsync("<b>bob, ann");
        await EndAsync(farm);

        async Task<IPage> SignInAsync(string name)
        {
            var page = await browser.NewPageAsync();
            page.SetDefaultTimeout(120_000);
            await page.GotoAsync($"{url}");
            await page.GetByLabel("Your name").FillAsync(name);
            await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
            await Expect(page.Locator("#user")).ToHaveTextAsync(name);
            return page;
        }
    }

    [Fact]
    public async Task Clients_of_dotnet_on_three_processes_get_messages_in_order_and_see_a_killed_instances_user_go()
    {
        await using var farm = SampleProcess.Start("WebFarm");
        var url = await UrlAsync(farm);
        List<Chatter> chatters = [];
        while (chatters.Count < 3)
        {
            var chatter = await Chatter.ConnectAsync(url, $"user-{chatters.Count}");
            await (chatters.Exists(other => other.Instance == chatter.Instance) ? chatter.Hub.DisposeAsync() : default);
            chatters.AddRange(chatter.Hub.State == HubConnectionState.Connected ? [chatter] : []);
        }

        await using var online = chatters[0].Hub.StreamAsync<string>("Online", Token).GetAsyncEnumerator(Token);
        await UntilOnlineAsync("user-0, user-1, user-2");
        await ExchangeAsync(chatters);
        await farm.WriteLineAsync(chatters[2].Instance[^1..]);
        await UntilOnlineAsync("user-0, user-1");
        await ExchangeAsync(chatters[..2]);
        await Task.WhenAll(chatters.Select(static chatter => chatter.Hub.StopAsync(Token)));
        await EndAsync(farm);

        async Task UntilOnlineAsync(string users)
        {
            while (await online.MoveNextAsync().AsTask().InTime() && online.Current != users)
            {
            }

            Assert.Equal(users, online.Current);
        }
    }

    private static async Task ExchangeAsync(List<Chatter> chatters)
    {
        string[] texts = [.. Enumerable.Range(0, 50).Select(static i => $"{i}")];
        foreach (var (chatter, text) in texts.SelectMany(text => chatters.Select(chatter => (chatter, text))))
        {
            await chatter.Hub.SendAsync("Say", text, Token);
        }

        foreach (var chatter in chatters)
        {
            var said = await chatter.Said.Reader.ReadAllAsync(Token).Take(texts.Length * chatters.Count).ToListAsync(Token).AsTask().InTime();
            Assert.All(said.GroupBy(static line => line.User), lines => Assert.Equal(texts, lines.Select(static line => line.Text)));
        }
    }

    private static async Task<string> InstanceAsync(IPage page)
    {
        await Expect(page.Locator("#instance")).ToContainTextAsync("web-");
        return await page.InnerTextAsync("#instance");
    }

    private static async Task SayAsync(IPage speaker, string text, IPage listener, string heard)
    {
        await speaker.GetByLabel("Message").FillAsync(text);
        await speaker.GetByRole(AriaRole.Button, new() { Name = "Send" }).ClickAsync();
        await Expect(listener.Locator("#lines")).ToContainTextAsync(heard);
    }

    private static async Task<Uri> UrlAsync(TestProcess farm)
    {
        await farm.WhenAsync("An empty line");
        return new(Address().Match(farm.Output).Value);
    }

    private static async Task EndAsync(TestProcess farm)
    {
        await farm.WriteLineAsync("");
        Assert.True(await farm.WaitForExitAsync() == 0, farm.Output);
    }

    [GeneratedRegex(@"(?<=Open )http://\S+")]
    private static partial Regex Address();

    private sealed record Chatter(HubConnection Hub, string Instance, Channel<(string User, string Text)> Said)
    {
        public static async Task<Chatter> ConnectAsync(Uri farm, string name)
        {
            var (cookies, instance, said) = (
                new CookieContainer(),
                new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously),
                Channel.CreateUnbounded<(string, string)>());
            using var http = new HttpClient(new SocketsHttpHandler { CookieContainer = cookies });
            (await http.PostAsync(new Uri(farm, $"/sign-in?name={name}"), null, Token)).EnsureSuccessStatusCode();
            var hub = new HubConnectionBuilder()
                .WithUrl(new Uri(farm, "/chat"), HttpTransportType.WebSockets, options => (options.Cookies, options.SkipNegotiation) = (cookies, true))
                .Build();
            hub.On<string>("welcome", instance.SetResult);
            hub.On<string, string>("said", (user, text) => { said.Writer.TryWrite((user, text)); });
            await hub.StartAsync(Token);
            return new(hub, await instance.Task.InTime(), said);
        }
    }
}
