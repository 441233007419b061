using System.Text.Json;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>Members that the tool runs.</summary>
[Real]
public sealed class AgentTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Agent_answers_with_shell_commands_and_lets_itself_be_changed()
    {
        var echo = SystemShell.Line("cat; echo \" from $GOSSIP_NODE\"", "set /p TEXT=& call echo %TEXT% from %GOSSIP_NODE%");
        var agent = cluster.Start(
            "agent", "--option", "BindAddress=127.0.0.1:0", "--tag", "agent", "--allow-changes", "--on-request", $"129={echo}", "--on", "128=exit 3");
        var member = (await cluster.First.WaitForViewAsync(static view => view.WithTag("agent").Any(), Token).InTime()).WithTag("agent").Single();

        var text = SystemShell.Line("$(tea)", "tea"); // `call` parses its line again
        var reply = await cluster.First.Messages.RequestAsync(member.Id, 129, MessagePayload.FromText(text), cancellationToken: Token);
        var sent = await cluster.First.Messages.SendAsync(Target.Tag("agent"), 128, MessagePayload.FromText("x"), cancellationToken: Token);
        Assert.Equal($"{text} from {cluster.First.Id}", reply.ReadText());
        Assert.Contains("exit code 3", Assert.Single(sent.Targets).Error, StringComparison.Ordinal);

        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("tags", "add", "canary", "--node", member.Id.Prefix)).ExitCode);
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("meta", "set", "load=0.5", "--node", member.Id.Prefix)).ExitCode);
        await cluster.First.WaitForViewAsync(
            view => view.Find(member.Id) is { } changed && changed.HasTag("canary") && changed.Metadata.TryGet("load", out double load) && load == 0.5,
            Token).InTime();
        var top = await cluster.ReadAsync("top", "--once", "--every", "100ms");
        Assert.Equal((member.Id.ToString(), 0.5), (top[0].GetProperty("node").GetString(), top[0].GetProperty("load").GetDouble()));
        Assert.True(top[2].GetProperty("milliseconds").GetDouble() > 0); // an application answers as well

        await agent.ShowsAsync("Ctrl+C stops it");
        Assert.Equal(ExitCode.Success, (await agent.InterruptAsync()).ExitCode);
    }

    [Fact]
    public async Task Application_that_allows_it_is_changed()
    {
        await using var application = await GossipNode.StartAsync(
            new GossipOptions { ClusterName = cluster.Name, BindAddress = "127.0.0.1:0", Seeds = { cluster.Seed }, AllowUpdates = true },
            cancellationToken: Token).InTime();
        await cluster.First.WaitForViewAsync(view => view.Find(application.Id) is not null, Token).InTime();

        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("tags", "add", "canary", "blue", "--node", application.Id.Prefix)).ExitCode);
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("tags", "remove", "blue", "--node", application.Id.Prefix)).ExitCode);
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("meta", "set", "load=7", "version=1.10", "room=007", "--node", application.Id.Prefix)).ExitCode);
        Assert.Equal("1.10 007", $"{application.View.Local.Metadata["version"]} {application.View.Local.Metadata["room"]}");
        Assert.Equal(["canary"], application.View.Local.Tags);
        Assert.True(application.View.Local.Metadata.TryGet("load", out long load) && load == 7);
        await cluster.First.WaitForViewAsync(view => view.Find(application.Id)!.Metadata.TryGet("load", out long load) && load == 7, Token).InTime();
        var shown = await cluster.RunAsync("meta", "get", "load");
        Assert.Contains($"{application.View.Local.Name}  7 ", shown.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("meta", "delete", "load", "--node", application.Id.Prefix)).ExitCode);
        Assert.DoesNotContain("load", application.View.Local.Metadata);
        var tooLong = await cluster.RunAsync("tags", "add", new string('x', 257), "--node", application.Id.Prefix);
        Assert.Equal(ExitCode.Failed, tooLong.ExitCode);
        Assert.Contains("Use a shorter tag or key", tooLong.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Seeds")]
    [InlineData("ConnectionString")]
    [InlineData("ServiceKey")]
    public async Task Configuration_of_a_silo_leads_to_its_cluster(string key)
    {
        var file = Path.GetTempFileName();
        try
        {
            var clustering = new Dictionary<string, string>
            {
                ["ProviderType"] = "Gossip",
                ["DeathVotes"] = "None",
                [key] = key == "ServiceKey" ? "silos" : cluster.Seed,
            };
            var silo =
                new { Orleans = new { ClusterId = cluster.Name, ServiceId = "", Clustering = clustering }, ConnectionStrings = new { silos = cluster.Seed } };
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(silo), Token);

            var result = await new ToolRun(["members", "--config", file]).EndAsync();

            Assert.Equal((ExitCode.Success, ""), (result.ExitCode, result.Error));
            Assert.Contains(cluster.First.View.Local.Name, result.Output, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Agent_does_not_take_the_identity_of_the_application()
    {
        var file = Path.GetTempFileName();
        try
        {
            var application = new
            {
                ClusterName = cluster.Name,
                NodeId = "app",
                BindAddress = cluster.Seed,
                Tags = new[] { "web" },
                Table = new { DataDirectory = file + ".data" },
            };
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { Gossip = application }), Token);
            var agent = new ToolRun(["agent", "--config", file, "--tag", "beside"]);
            var named = new ToolRun(["agent", "--config", file, "--option", "NodeId=mine", "--tag", "named"]);
            var view = await cluster.First.WaitForViewAsync(static view => view.WithTag("beside").Any() && view.WithTag("named").Any(), Token).InTime();

            Assert.Equal(["beside"], view.WithTag("beside").Single().Tags);
            Assert.NotEqual(NodeId.Derive(cluster.Name, "app"), view.WithTag("beside").Single().Id);
            Assert.Equal(NodeId.Derive(cluster.Name, "mine"), view.WithTag("named").Single().Id);
            Assert.False(Directory.Exists(file + ".data"));
            await agent.ShowsAsync("Ctrl+C stops it");
            await named.ShowsAsync("Ctrl+C stops it");
            Assert.Equal((ExitCode.Success, ExitCode.Success), ((await agent.InterruptAsync()).ExitCode, (await named.InterruptAsync()).ExitCode));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Application_is_not_changed()
    {
        var result = await cluster.RunAsync("tags", "add", "canary", "--node", cluster.Second.Id.Prefix);

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.Contains("does not allow other nodes to change it", result.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, (await cluster.RunAsync("tags", "add", "canary")).ExitCode); // the tool has no tags
    }

    [Fact]
    public async Task Shell_shares_one_member_between_its_lines()
    {
        var result = await new ToolRun(
            ["shell", .. cluster.Place, "--member"],
            """
            # a comment
            tags add 'in a shell'
            members --tag '"in a shell"' --json
            send 128 "x
            memers
            store get absent
            exit
            members
            """).EndAsync();

        Assert.Equal(ExitCode.Failed, result.ExitCode); // that of the last line
        Assert.Contains("\"tags\":[\"in a shell\"]", result.Output, StringComparison.Ordinal);
        Assert.Contains("is not closed", result.Error, StringComparison.Ordinal);
        Assert.Contains("'memers'", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("ADDRESS", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shell_passes_its_options_on_to_its_lines()
    {
        var shell = await new ToolRun(["shell", .. cluster.Place, "--json"], "members\nstore set shell 7 --timeout 9s").EndAsync();

        Assert.True(shell.ExitCode == ExitCode.Success, shell.ToString());
        var lines = shell.Output.Split(Environment.NewLine);
        Assert.Contains(JsonElement.Parse(lines[0]).EnumerateArray(), member => member.GetProperty("id").GetString() == $"{cluster.First.Id}");
        Assert.Equal("shell", JsonElement.Parse(lines[1]).GetProperty("key").GetString());
    }

    [Fact]
    public async Task Shell_runs_an_agent_beside_its_member()
    {
        var shell = new ToolRun(["shell", .. cluster.Place, "--member", "--option", "NodeId=shell"], "agent --tag 'agent of a shell'\ntags list");
        var view = await cluster.First.WaitForViewAsync(static view => view.WithTag("agent of a shell").Any(), Token).InTime();
        Assert.NotEqual(NodeId.Derive(cluster.Name, "shell"), view.WithTag("agent of a shell").Single().Id);
        Assert.Equal(MemberState.Alive, view.Find(NodeId.Derive(cluster.Name, "shell"))!.State);
        await shell.ShowsAsync("Ctrl+C stops it");

        var result = await shell.InterruptAsync();
        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        Assert.Contains("TAG", result.Output, StringComparison.Ordinal); // the shell has gone on
    }

    [Fact]
    public async Task Handle_gives_the_member_of_a_shell_its_tags()
    {
        var shell = new ToolRun(["shell", .. cluster.Place, "--member", "--option", "NodeId=handler"], "handle 777 --tag 'handles in a shell'\nmembers --json");
        var member = (await cluster.First.WaitForViewAsync(static view => view.WithTag("handles in a shell").Any(), Token).InTime())
            .WithTag("handles in a shell")
            .Single();
        Assert.Equal(NodeId.Derive(cluster.Name, "handler"), member.Id);
        var sent = await cluster.First.Messages.SendAsync(Target.Tag("handles in a shell"), 777, MessagePayload.FromText("tea"), cancellationToken: Token);
        Assert.True(sent.Succeeded, sent.ToString());
        await shell.ShowsAsync("tea");
        await shell.HintsAsync("Ctrl+C ends it");

        var result = await shell.InterruptAsync();
        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        Assert.DoesNotContain("handles in a shell", result.Output, StringComparison.Ordinal); // it had them for the verb only
    }

    [Fact]
    public async Task Agent_runs_commands_for_publications_and_changes()
    {
        var file = Path.GetTempFileName();
        try
        {
            var echo = SystemShell.Line("cat; echo \" to $GOSSIP_TOPIC\"", "set /p TEXT=& call echo %TEXT% to %GOSSIP_TOPIC%");
            var note = SystemShell.Line(
                $"echo $GOSSIP_CHANGE $GOSSIP_STATE $GOSSIP_NODE >> '{file}'", $"echo %GOSSIP_CHANGE% %GOSSIP_STATE% %GOSSIP_NODE% >> \"{file}\"");
            var agent = cluster.Start("agent", "--on-topic", $"deploy.*={echo}", "--on-change", note);
            await agent.ShowsAsync("Ctrl+C stops it");
            Assert.True((await cluster.First.Topics.PublishAsync("deploy.eu", 200, MessagePayload.FromText("tea"), cancellationToken: Token)).Succeeded);
            await agent.ShowsAsync("tea to deploy.eu");

            await Awaiting.UntilAsync(() => Notes().Contains("Added", StringComparison.Ordinal)); // the watch has begun
            await cluster.First.SetMetadataAsync("deployed", true, Token);
            await Awaiting.UntilAsync(() => Notes().Contains($"Updated Alive {cluster.First.Id}", StringComparison.Ordinal));
            Assert.Equal(ExitCode.Success, (await agent.InterruptAsync()).ExitCode);
        }
        finally
        {
            File.Delete(file);
        }

        string Notes()
        {
            using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite)); // a command may be writing
            return reader.ReadToEnd();
        }
    }
}
