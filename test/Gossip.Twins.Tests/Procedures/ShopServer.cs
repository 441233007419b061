using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>A machine with the application's folder and environment, on which one silo, client or voter runs at a time.</summary>
internal sealed class ShopServer(Machine machine, string folder, IReadOnlyList<string> environment)
{
    private readonly Channel<string> _answers = Channel.CreateUnbounded<string>();

    public string Address => machine.Address;

    public string HostName => $"host-{Address.Replace('.', '-')}";

    public string DataDirectory => Path.Combine(folder, "data");

    /// <summary>Gets the latest process.</summary>
    public TestProcess Process { get; private set; } = null!;

    public ConcurrentQueue<string> Ticks { get; } = new();

    /// <summary>Gets the key of each ledger that a process of this server has activated.</summary>
    public ConcurrentQueue<string> Activations { get; } = new();

    /// <summary>Starts the process, and does not wait for its host.</summary>
    public async Task LaunchAsync(Release release)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "appsettings.json"), JsonSerializer.Serialize(release.Settings));
        string[] arguments = [ShopProtocol.Application, release.Role.ToString(), .. release.Calls.Select(static call => call.ToString())];
        var program = release.Program ?? BuiltProgram.OfSilos;
        Process = await machine.StartAsync(release.Role.ToString(), CommandOf(program, arguments), OnLine);
    }

    public async Task StartAsync(Release release)
    {
        await LaunchAsync(release);
        await Process.WhenAsync(ShopProtocol.Started);
    }

    public async Task StopAsync()
    {
        Assert.False(Process.HasExited, $"{Address} has ended by itself:\n{Process.Output}");
        Process.Signal("TERM");
        var exitCode = await Process.WaitForExitAsync();
        Assert.True(exitCode == 0, $"{Address} has stopped with the code {exitCode}:\n{Process.Output}");
    }

    public Task CrashAsync()
    {
        Process.Kill();
        return Process.WaitForExitAsync();
    }

    /// <summary>Loses the machine for good. Its ports refuse no connection, so nothing proves that its process has ended.</summary>
    public async Task LoseAsync()
    {
        await machine.RunScriptAsync("ip link set eth0 down");
        await CrashAsync();
    }

    public void MoveDataAway() => Directory.Move(DataDirectory, Path.Combine(folder, $"data-{Process.Id}"));

    /// <summary>Changes a bit in the first record of the table's log. The store is in a folder below, and stays intact.</summary>
    public void DamageTable()
    {
        var log = Path.Combine(DataDirectory, "log-0");
        var bytes = File.ReadAllBytes(log);
        bytes[16] ^= 1;
        File.WriteAllBytes(log, bytes);
    }

    public void Unmount() => Directory.Move(DataDirectory, Path.Combine(folder, "volume"));

    public void Mount()
    {
        MoveDataAway();
        Directory.Move(Path.Combine(folder, "volume"), DataDirectory);
    }

    public Task CopyDataToAsync(ShopServer other) => machine.RunAsync("cp", "-a", DataDirectory, other.DataDirectory);

    /// <summary>Gets a server with this disk on another machine.</summary>
    public ShopServer MoveTo(Machine other) => new(other, folder, environment);

    /// <summary>Gets a server for another program on this machine.</summary>
    public ShopServer Beside(string otherFolder, string[] variables) => new(machine, otherFolder, [.. environment, .. variables]);

    /// <summary>Connects a machine that takes the address of a lost one. It has a new disk.</summary>
    public Task ReplaceMachineAsync()
    {
        MoveDataAway();
        return RoutedNetwork.ConnectAsync(machine);
    }

    public async Task<string> AskAsync(Verb verb, string argument = "")
    {
        await Process.WhenAsync(ShopProtocol.Started);
        Assert.False(Process.HasExited, $"{Address} has ended by itself:\n{Process.Output}");
        await Process.WriteLineAsync($"{verb} {argument}");
        return await _answers.Reader.ReadAsync().AsTask().WaitAsync(Polling.Patience, TestContext.Current.CancellationToken);
    }

    public async Task<CallReport> StopCallsAsync() => JsonSerializer.Deserialize<CallReport>(await AskAsync(Verb.StopCalls))!;

    /// <summary>Asks once.</summary>
    public async Task ExpectAsync(Verb verb, object expected)
    {
        var answer = await AskAsync(verb);
        Assert.True(answer == expected.ToString(), $"{Address} should answer {verb} with {expected}, but says: {answer}");
    }

    public Task WaitForAsync(Verb verb, string expected) => Polling.UntilAsync($"{expected} at {Address}", () => AskAsync(verb), answer => answer == expected);

    public Task WaitForReadinessAsync() =>
        Polling.UntilAsync($"readiness of {Address}", () => AskAsync(Verb.Ready), static answer => answer.Split(' ')[0] is ShopProtocol.Healthy or "Degraded");

    /// <summary>Runs the tool in the application's folder, with its environment. The tool must succeed.</summary>
    public Task<string> RunToolAsync(params string[] arguments) => machine.RunAsync(CommandOf(BuiltProgram.Find("src", "Gossip.Tool"), arguments));

    /// <summary>Like <see cref="RunToolAsync"/>, but the tool must fail.</summary>
    public async Task<string> RunFailingToolAsync(params string[] arguments)
    {
        var tool = await machine.StartAsync("tool", CommandOf(BuiltProgram.Find("src", "Gossip.Tool"), arguments));
        Assert.NotEqual(0, await tool.WaitForExitAsync());
        return tool.Output;
    }

    private string[] CommandOf(string program, string[] arguments) => ["env", $"--chdir={folder}", .. environment, "dotnet", program, .. arguments];

    private void OnLine(string line)
    {
        if (line.StartsWith(ShopProtocol.Answer, StringComparison.Ordinal))
        {
            _answers.Writer.TryWrite(line[ShopProtocol.Answer.Length..]);
        }
        else if (line.StartsWith(ShopProtocol.Tick, StringComparison.Ordinal))
        {
            Ticks.Enqueue(line);
        }
        else if (line.StartsWith(ShopProtocol.Activated, StringComparison.Ordinal))
        {
            Activations.Enqueue(line[ShopProtocol.Activated.Length..]);
        }
    }
}
