using Gossip.Tests;
using Microsoft.Playwright;

namespace Gossip.AspNetCore.Tests;

/// <summary>The Chromium of this machine, and what its pages have complained about.</summary>
internal sealed class DashboardBrowser(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    private static readonly string[] Flags =
    [
        "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
    ];

    public List<string> Complaints { get; } = [];

    public static async Task<DashboardBrowser> LaunchAsync()
    {
        var chromium = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(static folder => Path.Combine(folder, "chromium"))
            .FirstOrDefault(File.Exists);
        Skipping.Unless(chromium is not null, "There is no chromium on PATH. On Debian: apt-get install chromium.");
        Assertions.SetDefaultExpectTimeout(60_000); // the usual 5 s are too short on a busy machine
        var playwright = await Playwright.CreateAsync();
        return new(playwright, await playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium, Args = Flags }));
    }

    public static ILocatorAssertions Expect(IPage page, string selector) => Assertions.Expect(page.Locator(selector));

    /// <summary>The viewer is in another zone than the node.</summary>
    public async Task<IPage> OpenAsync(string url, Func<IPage, Task>? prepare = null)
    {
        var page = await browser.NewPageAsync(new() { ViewportSize = new() { Width = 1280, Height = 800 }, TimezoneId = "Asia/Kolkata" });
        page.Console += (_, message) => Complaints.Add(message.Text);
        page.PageError += (_, error) => Complaints.Add(error);
        page.Dialog += (_, dialog) => Complaints.Add(dialog.Message);
        await (prepare?.Invoke(page) ?? Task.CompletedTask);
        await page.GotoAsync(url + "/cluster");
        return page;
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }
}
