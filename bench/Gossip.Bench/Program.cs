using Gossip.Bench.Agents;
using Gossip.Bench.Codecs;
using Gossip.Bench.Measurements;
using Gossip.Bench.Reports;
using Gossip.Bench.Tables;
// Measures the library beside other systems on one machine: serf for membership, etcd for the table and locks. It prints a
// table. The option --json of membership also writes the results to a file, and the command report prints such files.
//
//   dotnet run -c Release --project bench/Gossip.Bench -- membership --nodes 10,30,60 --runs 5
//   dotnet run -c Release --project bench/Gossip.Bench -- table
//   dotnet run -c Release --project bench/Gossip.Bench -- codecs
//
// The exit code is 0 even when a goal is missed, 1 when a measurement failed, and 2 when the arguments are invalid.


namespace Gossip.Bench;

internal static class Program
{
    private const int Success = 0;
    private const int Failure = 1;
    private const int UsageError = 2;
    private const string ReportVerb = "report";

    private static async Task<int> Main(string[] args)
    {
        if (args is [AgentArguments.Verb, ..])
        {
            return await Agent.RunAsync(AgentArguments.Parse(args));
        }

        if (args is [TableAgentArguments.Verb, ..])
        {
            return await TableAgent.RunAsync(TableAgentArguments.Parse(args));
        }

        if (args is [ReportVerb, _, ..])
        {
            return Report(args[1..]);
        }

        if (args is [CodecSpeed.Verb])
        {
            await CodecSpeed.MeasureAsync(Console.Out);
            return Success;
        }

        if (args is [TargetCost.Verb, var count] && int.TryParse(count, System.Globalization.CultureInfo.InvariantCulture, out var members) && members > 0)
        {
            await TargetCost.MeasureAsync(members, Console.Out);
            return Success;
        }

        var table = args is [TableCommandLine.Verb, ..] ? TableCommandLine.Parse(args) : null;
        var command = CommandLine.Parse(args, out var error);
        if (command is null && table is null)
        {
            Console.Error.WriteLine(error);
            Console.Error.WriteLine();
            Console.Error.WriteLine(CommandLine.Usage);
            Console.Error.WriteLine(TableCommandLine.Usage);
            Console.Error.WriteLine(CodecSpeed.Usage);
            Console.Error.WriteLine(TargetCost.Usage);
            return UsageError;
        }

        // The first interrupt ends all started processes. A second one ends this process at once.
        using var interrupt = new CancellationTokenSource();
        Console.CancelKeyPress += (_, e) =>
        {
            e.Cancel = !interrupt.IsCancellationRequested;
            interrupt.Cancel();
        };
        using var terminated = System.Runtime.InteropServices.PosixSignalRegistration.Create(
            System.Runtime.InteropServices.PosixSignal.SIGTERM,
            signal =>
            {
                signal.Cancel = true;
                interrupt.Cancel();
            });

        if (table is not null)
        {
            return await new TableCampaign(table, Console.Out).RunAsync(interrupt.Token) ? Success : Failure;
        }

        var campaign = new MembershipCampaign(command!, Console.Out);
        await campaign.RunAsync(interrupt.Token);
        ResultTable.Write(Console.Out, campaign.Results, campaign.Notes, command!.Peer);
        if (command.JsonPath is { } path)
        {
            await ResultFile.WriteAsync(path, campaign, command);
        }

        return campaign.Failures == 0 ? Success : Failure;
    }

    /// <summary>Prints one table from the result files of several campaigns, so that a long campaign can be measured in parts.</summary>
    private static int Report(IEnumerable<string> paths)
    {
        var results = new ResultSet();
        List<string> notes = [];
        try
        {
            foreach (var path in paths)
            {
                ResultFile.Read(path, results, notes);
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(e.Message);
            return Failure;
        }

        ResultTable.Write(Console.Out, results, notes, peer: true);
        return Success;
    }
}
