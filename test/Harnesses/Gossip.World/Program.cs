using Gossip.Simulation.Messages;
using Gossip.World;

FixedHashes.Demand();
LonePool.Demand();
Campaign campaign;
return await Task.Run(() => RunAsync(args));

Task<int> RunAsync(string[] arguments)
{
    const string BugFlag = "--bug=";
    var flag = Array.Find(arguments, static argument => argument.StartsWith(BugFlag, StringComparison.Ordinal));
    var bug = flag is null ? null : InjectedBugs.All.GetValueOrDefault(flag[BugFlag.Length..]);
    campaign = new Campaign(showsLog: args.Contains("--log"), bug);
    return flag is not null && bug is null ? ExplainAsync() : PlayAsync([.. arguments.Where(argument => argument != "--log" && argument != flag)]);
}

Task<int> PlayAsync(string[] command) => command switch
{
    ["deployments", var first, var count] => PlaySeedsAsync(first, count, "deployments {0} 1", RandomDeployment.PlayAsync),
    ["checklist", var first, var count] => PlaySeedsAsync(first, count, "checklist {0} 1", RandomDeployment.PlayChecklistAsync),
    ["pods", var first, var count] => PlaySeedsAsync(first, count, "pods {0} 1", RandomDeployment.PlayPodsAsync),
    ["operators", var first, var count] => PlaySeedsAsync(first, count, "operators {0} 1", RandomOperator.PlayAsync),
    ["mounts", var first, var count] => PlaySeedsAsync(first, count, "mounts {0} 1", Mounts.PlayAsync),
    ["laptops", var first, var count] => PlaySeedsAsync(first, count, "laptops {0} 1", Laptop.PlayAsync),
    ["messages", var first, var count] =>
        PlaySeedsAsync(first, count, "messages {0} 1", world => MessagingRun.PlayAsync(world, null), MessagingRun.CheckVariety),
    ["messages", var first, var count, var bug] when PacketBug.All.TryGetValue(bug, out var create) =>
        PlaySeedsAsync(first, count, $"messages {{0}} 1 {bug}", world => MessagingRun.PlayAsync(world, create())),
    ["silos", var first, var count] => PlaySeedsAsync(first, count, "silos {0} 1", static world => new SiloScenario(world, bug: null).PlayAsync()),
    ["silos", var first, var count, var bug] when SiloScenario.Bugs.Contains(bug) =>
        PlaySeedsAsync(first, count, $"silos {{0}} 1 {bug}", world => new SiloScenario(world, bug).PlayAsync()),
    ["overload", var first, var count] =>
        PlaySeedsAsync(first, count, "overload {0} 1", static world => OverloadScenario.PlayAsync(world, OverloadScenario.Chapters.Keys)),
    ["overload", var first, var count, var name] when OverloadScenario.Chapters.ContainsKey(name) =>
        PlaySeedsAsync(first, count, $"overload {{0}} 1 {name}", world => OverloadScenario.PlayAsync(world, [name])),
    ["overload", var first, var count, var bug] when OverloadScenario.Bugs.TryGetValue(bug, out var inject) =>
        PlaySeedsAsync(first, count, $"overload {{0}} 1 {bug}", world => OverloadScenario.PlayAsync(world, ["bursts"], inject)),
    ["deaths", var first, var count] => PlaySeedsAsync(first, count, "deaths {0} 1", static world => DeathScenario.PlayAsync(world, rule: "")),
    ["deaths", var first, var count, var bug] when DeathScenario.Rules.ContainsKey(bug) =>
        PlaySeedsAsync(first, count, $"deaths {{0}} 1 {bug}", world => DeathScenario.PlayAsync(world, bug)),
    ["networks", var first, var count] => PlaySeedsAsync(first, count, "networks {0} 1", static world => new NetworkScenario(world).PlayAsync()),
    ["networks", var first, var count, var name] when NetworkScenario.Incidents.ContainsKey(name) =>
        PlaySeedsAsync(first, count, $"networks {{0}} 1 {name}", world => new NetworkScenario(world).PlayAsync(name)),
    ["outages", var first, var count] => PlaySeedsAsync(first, count, "outages {0} 1", static world => new OutageScenario(world).PlayAsync()),
    ["outages", var first, var count, var name] when OutageScenario.Accidents.ContainsKey(name) =>
        PlaySeedsAsync(first, count, $"outages {{0}} 1 {name}", world => new OutageScenario(world).PlayAsync(name)),
    ["caches"] => campaign.PlayAsync(CacheScenarios.All.Select(static scenario => new Play($"caches 1 1 {scenario.Key}", 1, scenario.Value))),
    ["caches", var first, var count] => PlaySeedsAsync(first, count, "caches {0} 1", world => CacheScenarios.PlayRandomAsync(world)),
    ["caches", var first, var count, var name] when CacheScenarios.All.TryGetValue(name, out var scenario) =>
        PlaySeedsAsync(first, count, $"caches {{0}} 1 {name}", scenario),
    ["caches", var first, var count, var bug] when CacheBugs.All.TryGetValue(bug, out var inject) =>
        PlaySeedsAsync(first, count, $"caches {{0}} 1 {bug}", world => CacheScenarios.PlayWithBugAsync(world, inject)),
    ["scripts"] => PlayScriptsAsync(ofPods: false),
    ["pods"] => PlayScriptsAsync(ofPods: true),
    ["scripts", var name] when Scripts.All.TryGetValue(name, out var script) => campaign.PlayAsync([new Play($"scripts {name}", 1, script)]),
    ["scripts", var first, var count, var name] when Scripts.All.TryGetValue(name, out var script) =>
        PlaySeedsAsync(first, count, $"scripts {{0}} 1 {name}", script),
    ["open"] => campaign.PlayAsync(Scripts.Open.Select(static script => new Play($"open {script.Key}", 1, script.Value))),
    ["open", var name] when Scripts.Open.TryGetValue(name, out var script) => campaign.PlayAsync([new Play($"open {name}", 1, script)]),
    ["-"] => PlayInputAsync(),
    _ => ExplainAsync(),
};

async Task<int> PlayInputAsync()
{
    while (await Console.In.ReadLineAsync() is { } line)
    {
        Console.WriteLine($"exit {await RunAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries))}");
    }

    return 0;
}

Task<int> PlayScriptsAsync(bool ofPods) => campaign.PlayAsync(Scripts.All
    .Where(script => script.Key.StartsWith("pods-", StringComparison.Ordinal) == ofPods)
    .Select(static script => new Play($"scripts {script.Key}", 1, script.Value)));

Task<int> PlaySeedsAsync(string first, string count, string command, Func<NodeWorld, Task> play, Func<int, HappeningCounts, string?>? check = null)
{
    if (!ushort.TryParse(count, out var seeds) || !uint.TryParse(first, out var start))
    {
        return ExplainAsync();
    }

    // A command that ends with a name runs a script, a bug or a strict variant, for which no usual rates exist.
    var scenario = command.Split(' ') is [var name, _, _] ? name : null;
    var plays = Enumerable.Range(0, seeds).Select(i => start + (ulong)i).Select(seed => new Play(string.Format(null, command, seed), seed, play));
    return campaign.PlayAsync(plays, scenario, check);
}

static async Task<int> ExplainAsync()
{
    await Console.Error.WriteLineAsync($"""
        Runs whole nodes in simulated time. --log prints the nodes' logs. --bug=NAME injects one of: {string.Join(", ", InjectedBugs.All.Keys)}
          deployments FIRST COUNT      random deployments and faults, one for each seed
          checklist FIRST COUNT        the same events, with the settings of clustering.md
          pods FIRST COUNT             the same events, with a list of all instances that is late, flaps or fails
          operators FIRST COUNT        what the manual allows an operator to do, after which the cluster must become Healthy by itself
          mounts FIRST COUNT           nodes start without their volumes, and get them back
          laptops FIRST COUNT          two nodes on one machine, which are killed and started again
          messages FIRST COUNT [BUG]   heavy messaging. Bugs to inject: {string.Join(", ", PacketBug.All.Keys)}
          silos FIRST COUNT [BUG]      messages by tag through rollouts, hiccups and crashes. Bugs to inject: {string.Join(", ", SiloScenario.Bugs)}
          overload FIRST COUNT [NAME]  more calls than silos can handle, or one of: {string.Join(", ", OverloadScenario.Chapters.Keys)}.
                                       Bugs to inject: {string.Join(", ", OverloadScenario.Bugs.Keys)}
          deaths FIRST COUNT [RULE]    silos that report each other through crashes, pauses and cuts.
                                       Rules: silence, and the bugs {string.Join(", ", DeathScenario.Rules.Keys.Skip(2))}
          networks FIRST COUNT [NAME]  locks, writes and messages on lossy or slow links, or one of: {string.Join(", ", NetworkScenario.Incidents.Keys)}
          outages FIRST COUNT [NAME]   locks and writes while links fail, or one of: {string.Join(", ", OutageScenario.Accidents.Keys)}
          caches FIRST COUNT [NAME]    the cache under overlapping faults, or in one scenario. Bugs to inject: {string.Join(", ", CacheBugs.All.Keys)}
          caches                       all scenarios of the cache: {string.Join(", ", CacheScenarios.All.Keys)}
          pods                         the scripts whose names begin with "pods-"
          scripts [NAME]               all other scripts, or one of: {string.Join(", ", Scripts.All.Keys)}
          scripts FIRST COUNT NAME     one script with other seeds
          open [NAME]                  the scripts of known limits, which fail: {string.Join(", ", Scripts.Open.Keys)}
          -                            each line of the input as such a command
        """);
    return 2;
}
