using System.Globalization;
using Orleans.Bench;
using Orleans.Bench.Calls;
using Orleans.Bench.Comparison;
using Orleans.Bench.Messages;
using Orleans.Bench.Silos;

using var ended = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = true;
    ended.Cancel();
};

const int DefaultCallRuns = 3;
const int DefaultKills = 10;
const int DefaultSilos = 30;
switch (args)
{
    case [SiloSettings.Argument, var settings]:
        return await SiloHost.RunAsync(settings);
    case [GrainCalls.SiloArgument, var siloPort, var gatewayPort]:
        return await GrainCalls.RunSiloAsync(int.Parse(siloPort, CultureInfo.InvariantCulture), int.Parse(gatewayPort, CultureInfo.InvariantCulture));
    case ["compare", var runs, .. var rows] when int.TryParse(runs, CultureInfo.InvariantCulture, out var count) && count > 0 && rows.All(Rows.Names.Contains):
        return await new Rows(count, ended.Token).MeasureAsync(rows is [] ? Rows.Names : rows);
    case ["messages", var rounds] when int.TryParse(rounds, CultureInfo.InvariantCulture, out var count) && count > 0:
        return await MessageRows.MeasureAsync(count, ended.Token);
    case ["calls"]:
        return await GrainCalls.MeasureAsync(DefaultCallRuns, ended.Token);
    case ["calls", var runs] when int.TryParse(runs, CultureInfo.InvariantCulture, out var count) && count > 0:
        return await GrainCalls.MeasureAsync(count, ended.Token);
    case ["waiting", var runs] when int.TryParse(runs, CultureInfo.InvariantCulture, out var count) && count > 0:
        return await WaitingCalls.MeasureAsync(count, ended.Token);
    case ["deaths"]:
        return await Deaths.MeasureAsync(DefaultKills, ended.Token);
    case ["deaths", var kills] when int.TryParse(kills, CultureInfo.InvariantCulture, out var count) && count > 0:
        return await Deaths.MeasureAsync(count, ended.Token);
    case ["starts"]:
        return await Starts.MeasureAsync(DefaultSilos, ended.Token);
    case ["starts", var silos] when int.TryParse(silos, CultureInfo.InvariantCulture, out var count) && count > 0:
        return await Starts.MeasureAsync(count, ended.Token);
    default:
        await Console.Error.WriteLineAsync("""
            compare RUNS [kill] [host] [tuned] [beside-kill] [beside-host] [beside-tuned] [start]
                             failures and starts beside Redis clustering; needs root
            messages ROUNDS  a message to five silos beside a grain service, in several shapes; needs root
            waiting RUNS     the time and memory of each message that waits for a paused silo, beside a grain service
            deaths [KILLS]   the time until all other silos see a killed one as dead (target 16)
            calls [RUNS]     grain calls between two processes, with 1, 64 and 512 under way (target 11)
            starts [SILOS]   the time until silos that start at once in this process see each other as active (target 15)
            """);
        return 2;
}
