using System.Globalization;
using Orleans.Bench;
using Orleans.Bench.Calls;
using Orleans.Bench.Comparison;
using Orleans.Bench.Features;
using Orleans.Bench.Messages;
using Orleans.Bench.Networks;
using Orleans.Bench.Peers;
using Orleans.Bench.Placement;
using Orleans.Bench.Silos;
using Orleans.Bench.Streams;

using var ended = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = true;
    ended.Cancel();
};

const int DefaultCallRuns = 3;
const int DefaultKills = 10;
const int DefaultPlacementRounds = 40;
const int DefaultRollouts = 3;
const int DefaultSilos = 30;
switch (args)
{
    case [SiloSettings.Argument, var settings]:
        return await SiloHost.RunAsync(settings);
    case [Echo.Argument, .. var coordinatorPort]:
        return Echo.Serve(coordinatorPort);
    case [GrainCalls.SiloArgument, var siloPort, var gatewayPort]:
        return await GrainCalls.RunSiloAsync(int.Parse(siloPort, CultureInfo.InvariantCulture), int.Parse(gatewayPort, CultureInfo.InvariantCulture));
    case ["compare", var runs, .. var rows] when IsCount(runs, out var count) && rows.All(Rows.Names.Contains):
        return await new Rows(count, ended.Token).MeasureAsync(rows is [] ? Rows.Names : rows);
    case ["messages", var rounds] when IsCount(rounds, out var count):
        return await MessageRows.MeasureAsync(count, ended.Token);
    case ["sizes", var rounds] when IsCount(rounds, out var count):
        return await MessageRows.MeasureSizesAsync(count, ended.Token);
    case ["filters", var rounds] when IsCount(rounds, out var count):
        return await MessageRows.MeasureFilteredAsync(count, ended.Token);
    case ["connections", var rounds] when IsCount(rounds, out var count):
        return await ConnectionRows.MeasureAsync(count, ended.Token);
    case ["calls"]:
        return await GrainCalls.MeasureAsync(DefaultCallRuns, ended.Token);
    case ["calls", var runs] when IsCount(runs, out var count):
        return await GrainCalls.MeasureAsync(count, ended.Token);
    case ["waiting", var runs] when IsCount(runs, out var count):
        return await WaitingCalls.MeasureAsync(count, ended.Token);
    case ["clients", var runs] when IsCount(runs, out var count):
        return await Crowds.MeasureAsync(count, ended.Token);
    case ["streams", var rounds, .. var parts] when IsCount(rounds, out var count) && parts.All(StreamRows.Parts.Contains):
        return await StreamRows.MeasureAsync(count, parts is [] ? StreamRows.Parts : parts, ended.Token);
    case ["features", var rounds, .. var texts] when IsCount(rounds, out var count):
        return await FeatureRows.MeasureAsync(count, texts, ended.Token);
    case ["network"]:
        return await NetworkRows.MeasureAsync(ended.Token);
    case ["overload"]:
        return await OverloadRows.MeasureAsync(ended.Token);
    case ["rollout"]:
        return await Rollout.MeasureAsync(DefaultRollouts, Rollout.Rows, ended.Token);
    case ["rollout", var rounds, .. var names] when IsCount(rounds, out var count) && names.All(Rollout.Rows.Contains):
        return await Rollout.MeasureAsync(count, names is [] ? Rollout.Rows : names, ended.Token);
    case ["placement"]:
        return await PlacementCost.MeasureAsync(DefaultPlacementRounds, ended.Token);
    case ["placement", var rounds] when IsCount(rounds, out var count):
        return await PlacementCost.MeasureAsync(count, ended.Token);
    case ["deaths"]:
        return await Deaths.MeasureAsync(DefaultKills, ended.Token);
    case ["deaths", var kills] when IsCount(kills, out var count):
        return await Deaths.MeasureAsync(count, ended.Token);
    case ["starts"]:
        return await Starts.MeasureAsync(DefaultSilos, ended.Token);
    case ["starts", var silos] when IsCount(silos, out var count):
        return await Starts.MeasureAsync(count, ended.Token);
    default:
        await Console.Error.WriteLineAsync("""
            compare RUNS [kill] [container] [pause] [host] [tuned] [votes] [votes-tuned] [others] [start]
                             failures and starts beside Redis clustering; needs root. With beside- before a failure, our silos call AddGossip.
                             In the rows with votes, only ours have DeathVotes, and with -tuned the peer has Orleans' switch.
                             The row others counts the failed calls that do not need a lost host
            messages ROUNDS  a message to five silos beside a grain service without and with TLS, in several shapes; needs root
            sizes ROUNDS     large messages to three silos beside the same peers; needs root
            filters ROUNDS   a message to five silos with an incoming call filter, and with an outgoing one too, beside a grain service; needs root
            connections ROUNDS
                             grain service calls at each level of GrainConnections; needs root
            streams ROUNDS [jetstream] [memory] [subscribers] [backlog] [many] [stuck]
                             events beside JetStream and memory streams, up to 1000 subscribers, a backlog, 100 000 streams, and stuck streams
            features ROUNDS [TEXT...]
                             reminders, grain state and stored objects beside PostgreSQL, Redis and a bare echo, codecs beside JSON, and byte streams beside SslStream
            network          writes under latency, loss and a low bandwidth, beside etcd and grain calls; needs root and etcd
            clients RUNS     the start and the stop of a silo with 10 and 100 clients, and their idle traffic, beside Redis clustering
            waiting RUNS     the time and memory of each message that waits for a paused silo, beside a grain service
            overload         successes and heaps at one, two and ten times a handler's capacity, beside a grain service
            rollout [ROUNDS [before] [default] [migrating] [distributed]]
                             a rolling update beside plain Orleans: with a drain before each stop, with DrainOnStop, with ShouldMigrate too, and with the distributed directory too
            placement [ROUNDS]
                             calls to new and to active grains, with and without AddGossipPlacement
            deaths [KILLS]   the time until all other silos see a killed one as dead
            calls [RUNS]     grain calls between two processes, with 1, 64 and 512 under way
            starts [SILOS]   the time until silos that start at once in this process see each other as active
            """);
        return 2;
}

static bool IsCount(string text, out int count) => int.TryParse(text, CultureInfo.InvariantCulture, out count) && count > 0;
