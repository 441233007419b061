// A linearizable table without a database, and how it behaves when processes die. Three processes on this machine store the table. First
// the coordinator (the node that commits writes) is killed with `kill -9`. Then the cluster loses its majority, and regains it.
//
//   dotnet run --project test/Programs/Gossip.QuorumProgram
//
// How it works: this program starts itself three times as a node (Nodes/NodeHost.cs). It
// controls the nodes through their standard input and output. The steps are in Tour/. Each step verifies what its title claims, and the
// exit code is 0 only if all steps pass. Tests use `--break <step>` to sabotage a step and prove that its check can fail.

global using StepContext = Samples.StepContext<Quorum.Nodes.Cluster>;

using Quorum.Nodes;
using Quorum.Tour;

const string Usage =
    """
    Usage: Gossip.QuorumProgram [--help]

      --help   this text
    """;

var steps = new Steps<Cluster>(
    Pace.Whole,
    new("found", "Three processes create a table", Working.FoundAsync),
    new("write", "All nodes read what one node wrote, at the same version", Working.WriteAsync),
    new("race", "Of several writes at the same version, one succeeds", Working.RaceAsync),
    new("kill", "The coordinator is killed, and the table continues", Failing.KillAsync),
    new("return", "It comes back with its part of the table, and still votes", Failing.ReturnAsync),
    new("refuse", "Without a majority, writes and reads fail, and name the missing nodes", Failing.RefuseAsync),
    new("resume", "One node comes back, and the table continues with all rows", Failing.ResumeAsync));

return await TourProgram.RunAsync<NodeSettings>(args, Usage, flag: null, steps.Names, NodeHost.RunAsync, async run =>
{
    run.Screen.Say("Three processes on this machine, alpha, beta and gamma, each with its own data directory, and without a database.");

    // Leaving this block ends the three processes and removes their data.
    await using var cluster = new Cluster();
    var succeeded = await steps.RunAsync(cluster, run);
    run.Screen.Hint("Next: docs/features/coordination.md says how to use it, and docs/internals/agreement.md how it works.");
    return succeeded;
});
