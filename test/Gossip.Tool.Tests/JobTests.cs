using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>
/// The commands of <c>lock</c>, <c>leader</c> and <c>agent</c>. All processes of a command write to one pipe, so the end of that pipe shows that none is left.
/// </summary>
[Real]
public sealed class JobTests(ToolCluster cluster) : IClassFixture<ToolCluster>, IDisposable
{
    /// <summary>Longer than any test waits.</summary>
    private const string LongGrace = "1h";

    /// <summary>Ends with the test's folder, also when the test fails.</summary>
    private const string Work = "while [ -e job.sh ]; do sleep 0.05; done";

    /// <summary>After a signal, cleans up until the test creates the file "go".</summary>
    private const string Tidy = $"""
        ulimit -c 0
        for name in HUP INT QUIT TERM; do trap "echo got $name; while [ -e job.sh ] && [ ! -e go ]; do sleep 0.05; done; echo tidy; exit 7" $name; done
        echo started; {Work}
        """;

    /// <summary>Ignores signals, and has an orphan. Each of the two has a child in a process group of its own. Says "started" when all run.</summary>
    private const string Stubborn = $"""
        trap '' TERM
        ( bash -c 'set -m; (: >orphan; {Work}) & wait' & )
        bash -c 'set -m; (while [ -e job.sh ] && [ ! -e orphan ]; do sleep 0.01; done; echo started; {Work}) & wait'
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-tool-job-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("lock", "HUP")]
    [InlineData("lock", "INT")]
    [InlineData("lock", "QUIT")]
    [InlineData("leader", "TERM")]
    public async Task Signal_is_passed_on_and_the_lock_is_held_during_the_cleanup(string verb, string signal)
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "It needs GNU env, to undo the signals that the test's caller ignores.");
        await using var tool = Start(Tidy, ["env", "--default-signal", .. cluster.CommandLine(verb, signal, "--grace", LongGrace, "--", "sh", "job.sh")]);
        await tool.WhenAsync("started");

        await TestProcess.RunAsync(new ProcessStartInfo("/bin/sh", ["-c", $"kill -s {signal} {tool.Id}"]));
        await tool.WhenAsync($"got {signal}");
        Assert.Null(await cluster.First.Locks.TryAcquireAsync(signal, cancellationToken: Token));
        Write("go", "");

        Assert.Equal(7, await tool.WaitForExitAsync());
        await using var next = await cluster.First.Locks.AcquireAsync(signal, cancellationToken: Token).InTime();
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("leader")]
    public async Task Command_and_its_descendants_end_when_the_tool_is_killed(string verb)
    {
        var command = SystemShell.Command("exec sh job.sh", "echo started& ping -n 1000 127.0.0.1");
        await using var tool = Start(Stubborn, cluster.CommandLine([verb, $"killed-{verb}", "--", .. command]));
        await tool.WhenAsync("started");

        tool.Kill();

        await tool.WaitForExitAsync();
    }

    [Fact]
    public async Task Command_of_an_agent_ends_when_the_tool_is_killed()
    {
        await using var output = await ListenAsync(Stubborn);
        await using var tool = Start(Stubborn, cluster.CommandLine("agent", "--on-topic", $"doomed={Redirect}; exec sh job.sh"));
        await tool.WhenAsync("Ctrl+C stops it");
        await PublishAsync("doomed");
        await output.WhenAsync("started");

        tool.Kill();

        await output.WaitForExitAsync();
    }

    [Fact]
    public async Task Command_reads_the_terminal()
    {
        Skipping.Unless(OperatingSystem.IsLinux() && File.Exists("/usr/bin/script"), "It needs `script` of util-linux for a terminal.");
        var line = string.Join(' ', cluster.CommandLine("lock", "terminal", "--", "sh", "job.sh").Select(static word => $"'{word}'"));
        Write("caller.sh", $"{line}; echo code $?; read word; echo caller read $word");
        await using var terminal = Start("echo started; read word </dev/tty; echo command read $word; exit 7", ["script", "-qec", "sh caller.sh", "/dev/null"]);
        await terminal.WhenAsync("started");

        await terminal.WriteLineAsync("tea");
        await terminal.WhenAsync("code 7");
        await terminal.WriteLineAsync("milk");

        await terminal.WhenAsync("caller read milk");
        Assert.Contains("command read tea", terminal.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("agent")]
    public async Task Verb_waits_for_a_child_that_cleans_up_after_its_shell_has_ended(string verb)
    {
        await using var output = await ListenAsync(Tidy);
        var line = $"{Redirect}; sh job.sh; echo not reached";
        var tool = verb == "lock"
            ? cluster.Start("lock", "child", "--grace", LongGrace, "--", "/bin/sh", "-c", line)
            : cluster.Start("agent", "--grace", LongGrace, "--on-topic", $"work={line}");
        if (verb == "agent")
        {
            await tool.ShowsAsync("Ctrl+C stops it");
            await PublishAsync("work");
        }

        await output.WhenAsync("started");
        tool.Signal(PosixSignal.SIGTERM);
        await output.WhenAsync("got TERM");
        Assert.True(verb == "agent" || await cluster.First.Locks.TryAcquireAsync("child", cancellationToken: Token) is null);
        _ = tool.Output; // fails if the verb has ended
        Write("go", "");

        Assert.Equal(verb == "lock" ? 128 + 15 : ExitCode.Success, (await tool.EndAsync()).ExitCode);
        await output.WaitForExitAsync();
        Assert.Equal(["started", "got TERM", "tidy"], output.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("leader")]
    public async Task Command_that_ignores_the_signal_is_killed_with_its_descendants(string verb)
    {
        await using var output = await ListenAsync(Stubborn);
        var tool = cluster.Start(verb, $"stubborn-{verb}", "--grace", "10ms", "--", "/bin/sh", "-c", $"{Redirect}; exec sh job.sh");
        await output.WhenAsync("started");

        tool.Signal(PosixSignal.SIGTERM);

        Assert.Equal(128 + 9, (await tool.EndAsync()).ExitCode);
        await output.WaitForExitAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_lock_kills_the_command_without_a_grace_period(bool isCleaningUp)
    {
        await using var output = await ListenAsync(isCleaningUp ? Tidy : Stubborn);
        using var interrupts = new CtrlCHandler();
        using var loss = new CancellationTokenSource();
        await using var held = new LockUntil(loss.Token);
        var running = new JobRunner(interrupts, TimeSpan.FromHours(1), Token).RunAsync(held, ["/bin/sh", "-c", $"{Redirect}; exec sh job.sh"], Token);
        await output.WhenAsync("started");
        if (isCleaningUp)
        {
            interrupts.Receive(PosixSignal.SIGTERM);
            await output.WhenAsync("got TERM");
        }

        await loss.CancelAsync();

        Assert.Null(await running.InTime());
        await output.WaitForExitAsync();
    }

    [Fact]
    public async Task Command_that_succeeds_may_leave_a_service_running()
    {
        await using var output = await ListenAsync("while [ -e job.sh ] && [ ! -e go ]; do sleep 0.05; done; echo alive");

        Assert.Equal(ExitCode.Success, (await cluster.RunAsync("lock", "deploy", "--", "/bin/sh", "-c", $"{Redirect}; sh job.sh &")).ExitCode);
        Write("go", "");

        await output.WhenAsync("alive");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Command_that_fails_leaves_no_worker_running(bool isOfAgent)
    {
        await using var output = await ListenAsync($"trap '' TERM; echo started >&3; {Work}");
        using var interrupts = new CtrlCHandler();
        var runner = new JobRunner(interrupts, TimeSpan.Zero, Token);
        await using var held = new LockUntil(CancellationToken.None);

        // The worker keeps the standard output open, which an agent reads to its end.
        var line = $"cd '{_folder.FullName}'; exec 3>pipe 2>/dev/null; sh job.sh & while [ -e job.sh ] && [ ! -e go ]; do sleep 0.05; done; exit 1";
        var running = RunAsync();
        await output.WhenAsync("started");
        Write("go", "");

        Assert.Equal(1, await running.InTime());
        await output.WaitForExitAsync();

        async Task<int?> RunAsync() => isOfAgent
            ? (await runner.RunShellAsync(line, default, new Dictionary<string, string>(), Token)).ExitCode
            : await runner.RunAsync(held, ["/bin/sh", "-c", line], Token);
    }

    [Fact]
    public async Task Terminal_does_not_suspend_the_tool_while_its_command_runs()
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "It needs GNU env, to undo the signals that the test's caller ignores.");

        // With `set -m` the tool has a group that is not orphaned, so these signals can suspend it. `wait` then returns 128 plus the signal.
        await using var shell = Start(
            $"trap 'exit 7' TERM; kill -s TTIN $PPID; kill -s TTOU $PPID; echo tool $PPID; {Work}",
            ["bash", "-c", "set -m; env --default-signal \"$@\" & wait $!", "bash", .. cluster.CommandLine("lock", "pager", "--", "sh", "job.sh")]);
        var tool = (await shell.ReadLineAsync())["tool ".Length..];

        await TestProcess.RunAsync(new ProcessStartInfo("/bin/sh", ["-c", $"kill -s TERM {tool}"]));

        Assert.Equal(7, await shell.WaitForExitAsync());
    }

    [Fact]
    public void Thread_that_has_ended_does_not_hide_the_children_of_the_others()
    {
        Array.ForEach(["1", "2", "3"], thread => _folder.CreateSubdirectory(thread));
        Write("1/children", "10 11 ");
        Write("3/children", "12 ");

        Assert.Equal([10, 11, 12], UnixProcess.ChildrenOfThreads(_folder.FullName).Order());
    }

    [Fact]
    public async Task Job_is_killed_if_its_supervision_fails()
    {
        using var interrupts = new CtrlCHandler();
        using var job = new UnreadableJob();

        await Assert.ThrowsAsync<IOException>(() => new JobRunner(interrupts, grace: null, Token).SuperviseAsync(job, job.Exit, Token));

        Assert.True(job.IsKilled);
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("leader")]
    public async Task Verb_says_once_that_it_waits_for_a_table_and_goes_on_waiting(string verb)
    {
        await using var nodes = new LocalCluster();
        var table = new TableOptions { Founding = TableFounding.Never };
        var seed = LocalCluster.Address(
            await nodes.AddAsync(new GossipOptions { ClusterName = nodes.Name, BindAddress = LocalCluster.NewAddress(), Table = table }));
        var tool = new ToolRun([verb, "x", "--cluster", nodes.Name, "--seed", seed, "--timeout", "200ms", "--", .. SystemShell.Command("exit 7", "exit 7")]);

        await tool.HintsAsync("Still waiting for 'x'.");
        var result = await tool.InterruptAsync();

        Assert.Equal(ExitCode.Interrupted, result.ExitCode);
        Assert.Contains("table", Assert.Single(result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shell_line_keeps_its_quotes()
    {
        using var interrupts = new CtrlCHandler();
        var line = SystemShell.Line("echo '\"a  b\"'", "echo \"a  b\"");

        var (exitCode, output) = await new JobRunner(interrupts, grace: null, Token).RunShellAsync(line, default, new Dictionary<string, string>(), Token);

        Assert.Equal((0, "\"a  b\"" + Environment.NewLine), (exitCode, System.Text.Encoding.UTF8.GetString(output)));
    }

    /// <summary>The start of a line that runs in the test's folder and writes to the pipe of <see cref="ListenAsync"/>.</summary>
    private string Redirect => $"cd '{_folder.FullName}'; exec >pipe 2>/dev/null";

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_folder.FullName, name), text.ReplaceLineEndings("\n"));

    private TestProcess Start(string script, string[] command)
    {
        Write("job.sh", script);
        return TestProcess.Start(new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = _folder.FullName });
    }

    /// <summary>Publishes once an agent has subscribed, without waiting for its command.</summary>
    private Task PublishAsync(string topic) => Awaiting.UntilAsync(async () =>
        !(await cluster.First.Topics.PublishAsync(
            topic, 128, MessagePayload.Empty, new() { Timeout = TimeSpan.FromHours(1), Delivery = Delivery.BestEffort }, Token)).IsEmpty);

    /// <summary>Writes the script, and starts the reader of a named pipe.</summary>
    private async Task<TestProcess> ListenAsync(string script)
    {
        SystemShell.SkipOnWindows();
        await TestProcess.RunAsync(new ProcessStartInfo("mkfifo", [Path.Combine(_folder.FullName, "pipe")]));
        return Start(script, ["cat", "pipe"]);
    }

    private sealed class UnreadableJob : Job
    {
        public bool IsKilled { get; private set; }

        public override Task<int> Exit => Task.FromResult(1);

        public override bool IsRunning => throw new IOException("The processes cannot be listed.");

        public override void Signal(PosixSignal signal)
        {
        }

        public override void Kill() => IsKilled = true;
    }

    private sealed class LockUntil(CancellationToken lost) : GossipLock
    {
        public override string Name => "test";

        public override long Token => 1;

        public override CancellationToken Lost => lost;

        public override bool IsHeld => !lost.IsCancellationRequested;

        public override Task ConfirmAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

        public override Task ReleaseAsync(NodeId next = default) => Task.CompletedTask;
    }
}
