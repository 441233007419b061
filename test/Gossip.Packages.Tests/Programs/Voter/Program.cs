// One of three nodes with data directories. Arguments: its directory, its address, and the seeds. It answers each line of its input with one line.
using Gossip;

const int Voters = 3;
var patience = TimeSpan.FromMinutes(2);
var options = new GossipOptions
{
    ClusterName = "packages",
    BindAddress = args[1],
    Table = new TableOptions { DataDirectory = args[0], InitialNodes = Voters, OperationTimeout = patience },
};
foreach (var seed in args[2..])
{
    options.Seeds.Add(seed);
}

await using var node = await GossipNode.StartAsync(options);
while (Console.ReadLine() is { } line)
{
    Console.WriteLine(line.Split(' ') switch
    {
        ["system"] => OperatingSystem.IsWindows() ? "Windows" : "another",
        ["id"] => $"{node.Id}",
        ["lock", var name] => $"{(await node.Locks.AcquireAsync(name)).Token}",
        ["holder", var name] => $"{(await node.Locks.FindAsync(name))?.Token}",
        ["set", var key, var value] => await node.Store.SetAsync(key, value) is null ? "refused" : "written",
        ["get", var key] => await node.Store.GetAsync<string>(key),
        ["voters"] => await WaitForVotersAsync(),
        _ => throw new ArgumentException($"'{line}' is no command."),
    });
}

async Task<string> WaitForVotersAsync()
{
    while (await node.GetTableStatusAsync() is not { IsVoter: true, Voters.Length: Voters }
        || await node.GetCoordinationStatusAsync() is not { IsVoter: true, Voters.Length: Voters })
    {
        await Task.Delay(100);
    }

    return "all";
}
