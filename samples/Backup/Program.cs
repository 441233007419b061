// A job on the leader backs up the store on a schedule. The cluster is then lost, and a new one with another name restores the latest backup.
//
//   dotnet run --project samples/Backup

using Backup;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;

var checklist = new Checklist();
var folder = Directory.CreateTempSubdirectory("gossip-backups-");
var schedule = new BackupSchedule(folder.FullName, Period: TimeSpan.FromMilliseconds(50), Keep: 3); // an application would choose an hour or so

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Error);
builder.AddGossip(options => Configure(options, "shop"));
builder.Services.AddSingleton(schedule);
builder.Services.AddGossipLeaderService<BackupJob>("backup");

long oldToken;
using (var host = builder.Build())
{
    await host.StartAsync();
    var old = host.Services.GetRequiredService<GossipNode>();
    await using (var held = await old.Locks.AcquireAsync("report"))
    {
        oldToken = held.Token;
    }

    await old.Store.CommitAsync(changes => changes.Set("color", "blue").Set("session/7", "ann", new() { TimeToLive = TimeSpan.FromMinutes(20) }));
    string? first = null;
    var isRotated = await Checklist.WhenAsync(() => (first ??= schedule.NewestFirst().LastOrDefault()) is not null && !File.Exists(first));
    checklist.Check("schedule", isRotated, $"the job keeps the last {schedule.Keep} backups");
    await host.StopAsync(); // without a data directory, this loses the store
}

await using var node = await GossipNode.StartAsync(Configure(new GossipOptions(), "new-shop"));
var latest = await File.ReadAllBytesAsync(schedule.NewestFirst()[0]);
folder.Delete(recursive: true);

// An import checks the whole backup before it changes anything.
try
{
    await node.Store.ImportAsync(new MemoryStream(latest[..^1]));
    checklist.Check("damage", false, "a cut backup was imported");
}
catch (StoreBackupException e)
{
    checklist.Check("damage", await node.Store.ListAsync() is [], e.Message);
}

var backup = await node.Store.ImportAsync(new MemoryStream(latest));
checklist.Check("restore", await node.Store.GetAsync<string>("color") == "blue", $"the new cluster has the {backup.Count} entries of {backup.Time:u}");

await using var report = await node.Locks.AcquireAsync("report");
checklist.Check("fencing", report.Token > oldToken, $"tokens go on rising: {oldToken}, then {report.Token}");
return checklist.Conclude();

static GossipOptions Configure(GossipOptions options, string name)
{
    (options.ClusterName, options.BindAddress, options.Profile) = ($"{name}-{Environment.ProcessId}", "127.0.0.1:0", GossipProfile.Local);
    options.Table = new TableOptions { Founding = TableFounding.Single };
    return options;
}
