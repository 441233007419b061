using System.Collections.Concurrent;
using Gossip;
using Samples;

namespace Members;

/// <summary>Observes a member that joins, changes its tags and metadata, and leaves. Also shows ticks, for periodic work.</summary>
internal static class Events
{
    private const int WantedTicks = 3;

    public static async Task RunAsync(Checklist checklist)
    {
        var heard = new ConcurrentQueue<string>();
        using var stop = new CancellationTokenSource();

        await using var watcher = await StartAsync(null);
        using var hook = watcher.Hook<MemberChanged>((happened, _) =>
        {
            if (!happened.Change.Member.IsLocal && happened.Change.Kind == ClusterChangeKind.Added)
            {
                Heard("a hook was called");
            }

            return default;
        });
        var seed = watcher.View.Local.Address.ToString();
        var changes = Task.Run(WatchChangesAsync);
        var loads = Task.Run(WatchLoadAsync);

        await using var other = await StartAsync(seed);
        checklist.Check("joined", await HeardAsync("Added Alive"), "an event for the new member, with its state");
        checklist.Check("a hook", await HeardAsync("a hook was called"), "the same event as a call of a function");
        await other.AddTagAsync("worker");
        checklist.Check("a tag", await HeardAsync("Updated worker"), "the member has a new tag");
        await other.SetMetadataAsync("load", 0.25);
        checklist.Check("metadata", await HeardAsync("load is 0.25"), "a watched key has a new value");
        await other.LeaveAsync();
        checklist.Check("left", await HeardAsync("StateChanged Left"), "in order, so the member is not dead");
        await other.JoinAsync([seed]);
        checklist.Check("joined again", await HeardAsync("Restarted Alive"), "as a new generation of the same node");
        await other.StopAsync();

        var ticks = 0;
        await foreach (var view in watcher.TicksAsync(TimeSpan.FromMilliseconds(50)))
        {
            ticks++;
            if (ticks == WantedTicks)
            {
                checklist.Check("ticks", view.Version > 0, $"{ticks} of them, each with the latest view");
                break;
            }
        }

        await stop.CancelAsync();
        await Task.WhenAll(changes, loads).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Task<bool> HeardAsync(string what) => Checklist.WhenAsync(() => heard.Contains(what));

        async Task WatchChangesAsync()
        {
            await foreach (var change in watcher.WatchAsync(stop.Token))
            {
                if (!change.Member.IsLocal)
                {
                    var tags = string.Join(' ', change.Member.Tags);
                    Heard(change.Kind == ClusterChangeKind.Updated ? $"Updated {tags}" : $"{change.Kind} {change.Member.State}");
                }
            }
        }

        async Task WatchLoadAsync()
        {
            await foreach (var change in watcher.WatchMetadataAsync("load", stop.Token))
            {
                Heard($"load is {change.Current}");
            }
        }

        void Heard(string what)
        {
            heard.Enqueue(what);
            Console.WriteLine($"  {what}");
        }
    }

    private static async Task<GossipNode> StartAsync(string? seed)
    {
        var options = new GossipOptions { ClusterName = "events", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        return await GossipNode.StartAsync(options);
    }
}
