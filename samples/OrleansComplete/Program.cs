// Orleans without any database. Three silos in three processes store the membership table, reminders, stream subscriptions and queue leases
// themselves, and elect a leader. The leader, which also hosts the grains, is killed with `kill -9`, and nothing is lost.
//
//   dotnet run --project samples/OrleansComplete
//
// SiloHost.cs shows everything that your own application needs. Each step verifies what its title claims, and the exit code is 0 only if all steps pass.

using OrleansComplete;

const string Usage = "Usage: OrleansComplete [--help]";

var steps = new Steps<Cluster>(
    TimeSpan.FromSeconds(54),
    new("start", "One silo leads, a reminder fires, and its news are read from a stream", Tour.StartAsync),
    new("kill", "The silo that leads is killed, and nothing is lost", Tour.KillAsync));

return await TourProgram.RunAsync<SiloSettings>(args, Usage, flag: null, steps.Names, SiloHost.RunAsync, async run =>
{
    // Leaving this block ends the silos, and removes their data.
    await using var cluster = new Cluster();
    var succeeded = await steps.RunAsync(cluster, run);
    run.Screen.Hint("Next: docs/orleans/storage.md describes the limits, and the setup by configuration alone.");
    return succeeded;
});
