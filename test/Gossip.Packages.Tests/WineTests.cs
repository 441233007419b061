using System.Globalization;
using Gossip.Tests;
using Samples;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>Runs programs that are published for <c>win-x64</c> under Wine, so that the code for Windows runs, with its rules for open files.</summary>
[Long]
[Full]
public sealed class WineTests(Wine wine) : IClassFixture<Wine>
{
    [Fact]
    public async Task Tour_succeeds_in_every_step()
    {
        await wine.PrepareAsync();
        await using var tour = wine.Start("Tour");
        Assert.True(await tour.WaitForExitAsync(TimeSpan.FromMinutes(10)) == 0, tour.Output);
        Assert.Contains("✓ discover   ✓ metadata   ✓ route   ✓ broadcast   ✓ request   ✓ kill   ✓ restart   ✓ leave", tour.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lock_and_store_survive_kills_and_restarts()
    {
        await wine.PrepareAsync();
        string[] addresses = [.. FreePorts.Find(3).Select(static port => $"127.0.0.1:{port}")];
        await using var first = Start(0);
        await using var second = Start(1);
        await using var third = Start(2);
        Assert.Equal("Windows", await AskAsync(first, "system"));
        Assert.Equal("written", await AskAsync(first, "set colour red"));
        await Task.WhenAll(AskAsync(first, "voters"), AskAsync(second, "voters"), AskAsync(third, "voters"));
        var id = await AskAsync(first, "id");
        var token = await AskAsync(first, "lock job");
        Assert.Equal(token, await AskAsync(second, "holder job"));

        await KillAsync(first);
        Assert.True(Number(await AskAsync(second, "lock job")) > Number(token));
        Assert.Equal("written", await AskAsync(third, "set colour green"));

        // With no node left, the value can come only from a directory.
        await KillAsync(second);
        await KillAsync(third);
        await wine.RebootAsync();
        await using var firstAgain = Start(0);
        await using var secondAgain = Start(1);
        Assert.Equal(id, await AskAsync(firstAgain, "id"));
        Assert.Equal("Windows", await AskAsync(secondAgain, "system"));
        Assert.Equal("green", await AskAsync(firstAgain, "get colour"));

        TestProcess Start(int index) => wine.Start("Voter", [$@"C:\data\node {index}", addresses[index], .. addresses]);
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static async Task<string> AskAsync(TestProcess node, string command)
    {
        await node.WriteLineAsync(command);
        var answer = await node.ReadLineAsync();
        Assert.False(answer.StartsWith("Unhandled exception", StringComparison.Ordinal), node.Output); // printed by Wine's debugger
        return answer;
    }

    private static Task<int> KillAsync(TestProcess node)
    {
        node.Kill();
        return node.WaitForExitAsync();
    }
}
