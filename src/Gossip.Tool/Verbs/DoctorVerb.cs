using System.CommandLine;
using Gossip.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Tool;

/// <summary>Diagnoses why a cluster does not form or work. It contacts only the seeds, or else the usual local ports, and their members.</summary>
internal static class DoctorVerb
{
    public static Command Create() => new Verb(
        "doctor",
        "Diagnose a cluster that does not form or work: options, ports, names, keys, clocks, versions, quorums and health.",
        RunAsync,
        "gossip doctor",
        "gossip doctor --config /etc/app/appsettings.json",
        "gossip doctor --seed 10.0.0.4 --json");

    private static async Task<int> RunAsync(VerbContext call)
    {
        var hasProblem = false;
        try
        {
            await foreach (var finding in ExamineAsync(call))
            {
                Print(finding);
            }
        }
        catch (OptionsValidationException e)
        {
            // The check of the spelling has named each mistyped key, with its file.
            foreach (var failure in e.Failures.Where(static failure => !failure.EndsWith(UnknownKey.Cure, StringComparison.Ordinal)))
            {
                Print(new("options", Severity.Problem, failure));
            }

            return ExitCode.Usage;
        }
        catch (ConfigurationFileException e)
        {
            Print(new("options", Severity.Problem, e.Message));
            return ExitCode.Usage;
        }

        return hasProblem ? ExitCode.Failed : ExitCode.Success;

        void Print(Finding finding)
        {
            hasProblem |= finding.Verdict == Severity.Problem;
            call.Output.Line(finding, finding.ToString());
        }
    }

    private static async IAsyncEnumerable<Finding> ExamineAsync(VerbContext call)
    {
        // The spelling comes first, because a misspelled key is often the reason why the options are invalid.
        foreach (var finding in SpellingCheck.Run(call.Nodes.ReadApplicationConfiguration()))
        {
            yield return finding;
        }

        var options = call.Nodes.ReadApplicationOptions();
        var (seeds, seedFindings) = await SeedCheck.ReadAsync(call.Nodes.ReadClientOptions(), call.Token);
        foreach (var finding in OptionCheck.Run(options, call.Nodes.LocalSilo).Concat(seedFindings))
        {
            yield return finding;
        }

        if (seeds.Count == 0 && seedFindings.Count > 0)
        {
            yield break;
        }

        var node = await call.Nodes.GetNodeAsync(call.Token);
        var accepted = call.Nodes.ReadClientOptions();
        if (accepted.ClusterName != options.ClusterName || accepted.ServiceId != options.ServiceId)
        {
            yield return new(
                "names",
                Severity.Note,
                $"The members' ClusterName is '{accepted.ClusterName}', and their ServiceId is '{accepted.ServiceId}'. Other nodes need both to join.");
        }

        foreach (var finding in await SeedCheck.JoinAsync(node, seeds, call.Token))
        {
            yield return finding;
        }

        foreach (var finding in await ReachCheck.RunAsync(node, call.Token))
        {
            yield return finding;
        }

        if (!MemberHelpers.SeesOthers(node))
        {
            yield break;
        }

        await foreach (var finding in ExamineClusterAsync(call, node, options))
        {
            yield return finding;
        }
    }

    private static async IAsyncEnumerable<Finding> ExamineClusterAsync(VerbContext call, GossipNode node, GossipOptions options)
    {
        foreach (var finding in await MemberCheck.RunAsync(node, options, call.Timeout, call.Token))
        {
            yield return finding;
        }

        foreach (var finding in await MajorityCheck.RunAsync(call, node, expectsTable: options.Table is not null))
        {
            yield return finding;
        }

        foreach (var finding in await StreamCheck.RunAsync(node, call.Timeout, call.Token))
        {
            yield return finding;
        }

        foreach (var finding in await HealthCheck.RunAsync(node, call.Token))
        {
            yield return finding;
        }
    }
}
