// A tour of Orleans.Gossip with three processes on this machine. They find each other, share metadata, exchange messages, detect the
// death of one of them, see it return, and leave.
//
//   dotnet run --project samples/Tour                    the tour, which takes a few seconds
//   dotnet run --project samples/Tour -- --interactive   the tour, and then a prompt for your own tests
//
// How it works: this program starts itself three times as a node (Nodes/NodeHost.cs shows everything that your own application needs). It
// controls the nodes through their standard input and output. The steps are in Chapters/. Each step verifies what its title claims, and the
// exit code is 0 only if all steps pass. Tests use `--break <step>` to sabotage a step and prove that its check can fail.

global using StepContext = Samples.StepContext<Tour.Nodes.Cluster>;

using Tour;
using Tour.Nodes;
using Tour.Chapters;

const string Usage =
    """
    Usage: Tour [--interactive] [--help]

      --interactive   show a prompt after the tour, to control the three nodes yourself
      --help          this text
    """;

var steps = new Steps<Cluster>(
    Pace.WholeTour,
    new("discover", "Three processes find each other", Meeting.DiscoverAsync),
    new("metadata", "They share typed metadata", Meeting.ShareMetadataAsync),
    new("route", "A message goes to a tag, and to no other node", Messages.RouteAsync),
    new("broadcast", "A message goes to all, and each one acknowledges it", Messages.BroadcastAsync),
    new("request", "A request gets its reply", Messages.RequestAsync),
    new("kill", "A process is killed, and the others detect it and know why", Lifecycle.KillAsync),
    new("restart", "It comes back: the same node in a new generation", Lifecycle.RestartAsync),
    new("leave", "A node that leaves counts as left, not as dead", Lifecycle.LeaveAsync));

return await TourProgram.RunAsync<NodeSettings>(args, Usage, flag: "--interactive", steps.Names, NodeHost.RunAsync, async run =>
{
    run.Screen.Say("Three nodes in three processes on this machine: alpha (web), beta (worker) and gamma (web, worker).");

    // Leaving this block ends the three processes.
    await using var cluster = new Cluster();
    var succeeded = await steps.RunAsync(cluster, run);
    run.Screen.Hint("Next: samples/Members/Basic.cs is a minimal program, and samples/Chat a whole application.");
    run.Screen.Hint("README.md lists the documentation. With --interactive the three nodes stay for your own tests.");
    if (succeeded && run.HasFlag)
    {
        await new Prompt(cluster, run.Screen).RunAsync(run.Token);
    }

    return succeeded;
});
