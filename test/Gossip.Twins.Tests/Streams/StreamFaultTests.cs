using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using Gossip.SiloProgram.Streams;
using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Harms real silos on machines of their own while a client publishes, and checks that no event is lost or first seen out of order.</summary>
[Long]
public sealed class StreamFaultTests : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-streams-");
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly Launcher _launcher;
    private readonly int[] _acknowledged = new int[StreamProtocol.StreamCount];
    private readonly ConcurrentDictionary<(int Stream, int Number), long> _firstHandled = [];
    private readonly List<Machine> _machines = [];
    private readonly TestProcess[] _silos = new TestProcess[3];
    private RoutedNetwork _network = null!;
    private TestProcess _publisher = null!;
    private string _program = BuiltProgram.OfSilos;
    private int _repeated;

    public StreamFaultTests() => _launcher = new Launcher(_folder.FullName);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _launcher.DisposeAsync();
        if (TestContext.Current.TestState?.Result != TestResult.Failed)
        {
            _folder.Delete(recursive: true);
        }
    }

    [Fact(Explicit = true)]
    public async Task Events_survive_a_crash_a_pause_a_partition_a_rollout_and_the_end_of_all_silos()
    {
        await StartAsync();

        await RestartAsync("KILL", 0);
        await CatchUpAsync("a crash");

        _silos[1].Signal("STOP");
        await Task.Delay(TimeSpan.FromSeconds(6), Token);
        _silos[1].Signal("CONT");
        await CatchUpAsync("a pause");

        await Firewall.IsolateAsync(_network.Router, _machines[2]);
        await Task.Delay(TimeSpan.FromSeconds(6), Token);
        await Firewall.EndIsolationAsync(_network.Router);
        await CatchUpAsync("a partition");

        for (var silo = 0; silo < _silos.Length; silo++)
        {
            await RestartAsync("TERM", silo);
        }

        await CatchUpAsync("a rollout");

        await RestartAsync("KILL", 0, 1, 2);
        await CatchUpAsync("the end of all silos");
    }

    /// <summary>The publisher stays on the last release.</summary>
    [Fact(Explicit = true)]
    public async Task Events_survive_a_rollout_from_the_last_release_and_back()
    {
        var released = _program = await ReleasedSource.BuildAsync(ReleasedSource.Last, "Gossip.SiloProgram");
        await StartAsync();

        foreach (var program in new[] { BuiltProgram.OfSilos, released })
        {
            _program = program;
            for (var silo = 0; silo < _silos.Length; silo++)
            {
                await RestartAsync("TERM", silo);
                await CatchUpAsync($"the replacement of silo {silo}");

                var repeated = Volatile.Read(ref _repeated);
                await CatchUpAsync("some more events");
                Assert.True(_repeated - repeated < StreamProtocol.StreamCount, $"Two silos read a partition: {_repeated - repeated} events came twice.");
            }
        }
    }

    [Fact(Explicit = true)]
    public async Task Events_survive_the_loss_of_a_machine()
    {
        await StartAsync();

        await Firewall.IsolateAsync(_network.Router, _machines[0]);
        _silos[0].Kill();

        await CatchUpAsync("the loss of a machine");
    }

    private async Task StartAsync()
    {
        await NetworkTrial.SkipUnlessPossibleAsync(_folder.FullName);
        _network = await RoutedNetwork.CreateAsync(_launcher);
        for (var i = 0; i <= _silos.Length; i++)
        {
            _machines.Add(await _network.AddMachineAsync());
        }

        await Task.WhenAll(Enumerable.Range(0, _silos.Length).Select(StartSiloAsync));
        _publisher = await StartAsync(_machines[^1], StreamProtocol.Publisher);
        await CatchUpAsync("the start");
    }

    private async Task RestartAsync(string signal, params int[] silos)
    {
        Array.ForEach(silos, silo => _silos[silo].Signal(signal));
        await Task.WhenAll(silos.Select(silo => _silos[silo].WaitForExitAsync(Patience)));
        await Task.WhenAll(silos.Select(StartSiloAsync));
    }

    private async Task StartSiloAsync(int silo) => _silos[silo] = await StartAsync(
        _machines[silo], StreamProtocol.Silo, $"--Gossip:Table:DataDirectory=data-{silo}", "--Gossip:Table:AcceptLoss=true", "--Gossip:Table:Founding=Seeds");

    private async Task<TestProcess> StartAsync(Machine machine, string role, params string[] settings)
    {
        var seeds = string.Join(',', _machines.Take(_silos.Length).Select(static seed => seed.Address));
        string[] common = [$"--Gossip:Seeds={seeds}", $"--Gossip:BindAddress={machine.Address}:{TwinCluster.GossipPort}", $"--Gossip:EncryptionKeys:0={_key}"];
        var process = await machine.StartAsync(role, ["dotnet", _program, StreamProtocol.Application, role, .. common, .. settings], Read);
        await Awaiting.UntilAsync(
            () => Task.FromResult(process.HasExited || process.Output.Contains(StreamProtocol.Started, StringComparison.Ordinal)), Patience);
        Assert.False(process.HasExited, process.Output);
        return process;
    }

    /// <summary>Waits until each stream has handled events that were published after this call, and checks all before them.</summary>
    private async Task CatchUpAsync(string fault)
    {
        var goals = Array.ConvertAll(_acknowledged, static count => count + 5);
        await Awaiting.UntilAsync(
            () => Task.FromResult(_publisher.HasExited || goals.Index().All(goal => _firstHandled.ContainsKey((goal.Index, goal.Item)))),
            Patience,
            $"events after {fault}; see {_folder}");
        Assert.False(_publisher.HasExited, _publisher.Output);
        await Task.Delay(TimeSpan.FromSeconds(0.5), Token); // the lines of different silos are read by different threads
        foreach (var (stream, goal) in goals.Index())
        {
            var lost = Enumerable.Range(0, goal).Where(number => !_firstHandled.ContainsKey((stream, number))).ToList();
            Assert.True(lost.Count == 0, $"After {fault}, stream {stream} lacks {string.Join(", ", lost)}. See {_folder}.");
            var late = Enumerable.Range(1, goal).Where(number => _firstHandled[(stream, number - 1)] > _firstHandled[(stream, number)]).ToList();
            Assert.True(late.Count == 0, $"After {fault}, in stream {stream}, {string.Join(", ", late)} came before the event before. See {_folder}.");
        }

        TestContext.Current.SendDiagnosticMessage($"After {fault}, all {goals.Sum()} events have arrived in order.");
    }

    private void Read(string line)
    {
        switch (line.Split(' '))
        {
            case [StreamProtocol.Acknowledged, var stream, var number]:
                _acknowledged[(int)Parse(stream)] = (int)Parse(number) + 1;
                break;
            case [StreamProtocol.Handled, var stream, var number, var text] when Parse(text) is var time:
                Interlocked.Add(ref _repeated, _firstHandled.ContainsKey(((int)Parse(stream), (int)Parse(number))) ? 1 : 0);
                _firstHandled.AddOrUpdate(((int)Parse(stream), (int)Parse(number)), time, (_, earlier) => Math.Min(earlier, time));
                break;
        }

        static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }
}
