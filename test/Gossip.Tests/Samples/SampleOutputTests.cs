using System.Text.RegularExpressions;
using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>The samples Messages, Members and Coordination only print their results. These tests check them.</summary>
[Long]
[Collection(SamplesAlone.Name)]
public sealed class SampleOutputTests
{
    [Fact]
    public async Task Sending_keeps_the_order_and_broadcasts_once()
    {
        var lines = await RunAsync("Messages", "sending");

        Assert.Equal(["soup", "pasta", "cake", "tea"], Find(lines, "The kitchen makes (.*) for table 7"));
        Assert.Contains("Outcomes: Handled, NoHandler", lines);
        Assert.Equal(["A later member", "The guest", "The kitchen"], Find(lines, "(.*) received 100000 characters of news").Order());
    }

    [Fact]
    public async Task Targets_reach_exactly_their_members()
    {
        var lines = await RunAsync("Messages", "targets");

        Assert.Equal(["web1", "web2"], Find(lines, "By tag: (.*)").Order());
        Assert.Equal(["admin", "web1"], Find(lines, "By expression: (.*)").Order());
        Assert.Equal(["web1", "web2"], Find(lines, "By metadata: (.*)").Order());
        Assert.Equal(["admin", "plain", "web1", "web2"], Find(lines, "To all: (.*)").Order());
        Assert.Equal(["web1", "web1", "web2", "web2"], Find(lines, "In turn: (.*)").Order());
        Assert.Equal(["6"], Find(lines, @"Syntax error at index (\d+)"));
    }

    [Fact]
    public async Task Requests_return_replies_and_errors()
    {
        var lines = await RunAsync("Messages", "requests");

        Assert.Contains("12 x 12 is 144", lines);
        Assert.Contains("The handler threw System.FormatException", lines);
        Assert.Single(Find(lines, "No handler: (.+)"));
        Assert.Equal(["at once", nameof(RequestTimeoutException)], Find(lines, "(?:Reply|Error): (.*)"));
        Assert.Contains("The slow handler is cancelled with its request", lines);
        Assert.Contains("A client learns that 7 x 7 is 49. The cluster still has 3 members", lines);
    }

    [Fact]
    public async Task Middleware_logs_caches_and_refuses()
    {
        var lines = await RunAsync("Messages", "middleware");

        Assert.Equal(["shop"], Find(lines, "The handler looks up 'gossip' for the tenant (.*)"));
        Assert.Equal(["idle talk", "idle talk"], Find(lines, @"\w+ reply: (.*)"));
        Assert.Equal(["admin: Handled", "guest: Failed", "rule: Handled"], Find(lines, "(?:From|Without) the (.*)"));
        Assert.Equal(["Request", "Request", "Message", "Message", "Message"], Find(lines, @"Log: a (\w+)"));
    }

    [Fact]
    public async Task Topics_reach_exactly_their_subscribers()
    {
        var lines = await RunAsync("Messages", "topics");

        Assert.Equal(["eu.created", "us.created"], Find(lines, "bob received orders.(.*)"));
        Assert.Equal(["eu.created", "eu.shipped.late", "eu.paid", "eu.returned"], Find(lines, "eve received orders.(.*)"));
        Assert.Equal(["bob", "bob", "eve", "eve"], Find(lines, "(.*) received jobs.print").Order());
        Assert.Contains("The inbox had news.today, and the next publication was Refused", lines);
    }

    [Fact]
    public async Task Streams_carry_all_bytes_and_end_early()
    {
        var lines = await RunAsync("Messages", "streams");

        var sent = Assert.Single(Find(lines, @"Sending 64 MiB with the hash (\w{64})"));
        Assert.Contains($"The receiver computed the hash {sent}", lines);
        Assert.Contains("A request during the transfer got the reply 'yes'", lines);
        Assert.Contains("The writer stops, because its reader is done", lines);
        Assert.Contains("The stream has ended with the reason Aborted", lines);
    }

    [Fact]
    public async Task Basic_hosts_greet_each_other() =>
        Assert.Equal(2, Find(await RunAsync("Members", "basic"), @"\[(\w+)\] \w+ says: Hello \1!").Distinct().Count());

    [Fact]
    public async Task Events_follow_the_life_of_a_member()
    {
        var lines = await RunAsync("Members", "events");

        Assert.Matches(@"(?s)Added: Alive.*tags \[worker\].*StateChanged: Left.*Restarted: Alive", string.Join('\n', lines));
        Assert.Contains("Hook: a member was added", lines);
        Assert.Contains("Load: 0.25", lines);
        Assert.Equal(["1", "1", "1"], Find(lines, @"Tick: (\d+)"));
    }

    [Fact]
    public async Task Groups_add_and_remove_each_worker_once()
    {
        var lines = await RunAsync("Members", "groups");

        Assert.Equal(["ada", "bob", "eve"], Find(lines, "(.*) joins the group").Order());
        Assert.Equal(["ada", "bob"], Find(lines, "(.*) leaves the group after 1 ").Order());
        Assert.Equal(["eve"], Find(lines, "(.*) leaves the group after 0 "));
    }

    [Fact]
    public async Task Health_changes_readiness_but_not_liveness() => Assert.Equal(
        ["Unhealthy", "Unhealthy", "Healthy", "Degraded", "Unhealthy"], Find(await RunAsync("Members", "health"), @".*: live is Healthy, ready is (\w+)"));

    [Fact]
    public async Task Leader_moves_after_a_shutdown_and_after_a_crash()
    {
        var lines = await RunAsync("Coordination", "leader");

        Assert.Equal(["ann", "bob", "eve"], Find(lines, @"(\w+) (?:is elected|takes over)").Order());
        AssertRisingTokens(lines, count: 3);
    }

    [Fact]
    public async Task Locks_exclude_expire_and_fence()
    {
        var lines = await RunAsync("Coordination", "locks");

        Assert.Contains("Three nodes have each added 20 to a file, which says 60", lines);
        Assert.Contains("The third node gets no permit", lines);
        Assert.Contains("A write after the release is refused. The entry says 'in time'", lines);
        AssertRisingTokens(lines, count: 2);
    }

    [Fact]
    public async Task Store_applies_conditions_and_removes_a_bound_entry()
    {
        var lines = await RunAsync("Coordination", "store");

        Assert.Contains("bob reads blue", lines);
        Assert.Contains("bob has written: True. eve has written: False", lines);
        Assert.Contains("Three nodes have counted 150 visits", lines);
        Assert.Contains("Committed: True. The keys are visits, wall/color", lines);
        Assert.Equal(["appears", "is removed"], Find(lines, "services/mail (appears|is removed)"));
    }

    [Fact]
    public async Task Backup_restores_entries_and_tokens()
    {
        var lines = await RunAsync("Coordination", "backup");

        Assert.Contains("The job has kept 3 backups", lines);
        Assert.Equal(["0"], Find(lines, @"A truncated backup is refused, and the store has (\d+)"));
        Assert.Contains("Restored 2 entries. The color is blue", lines);
        AssertRisingTokens(lines, count: 2);
    }

    [Fact]
    public async Task Table_accepts_one_of_two_writes_and_survives_a_shutdown() => Assert.Equal(
        ["== table", "bob reads the owner ann", "Of two writes at the same version, 1 succeeded", "ann has stopped, and eve still reads 2 rows"],
        await RunAsync("Coordination", "table"));

    private static async Task<string[]> RunAsync(string sample, string part)
    {
        var (exitCode, output) = await SampleProcess.RunAsync(sample, part);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
        Assert.Equal(0, exitCode);
        return output.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Gets the first group of each line that begins with a pattern.</summary>
    private static string[] Find(string[] lines, string pattern) =>
        [.. lines.Select(line => Regex.Match(line, $"^{pattern}")).Where(static match => match.Success).Select(static match => match.Groups[1].Value)];

    private static void AssertRisingTokens(string[] lines, int count)
    {
        var tokens = Array.ConvertAll(Find(lines, @".* token (\d+)$"), static token => long.Parse(token, provider: null));
        Assert.Equal(count, tokens.Length);
        Assert.Equal(tokens.Distinct().Order(), tokens);
    }
}
