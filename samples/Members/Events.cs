using System.Threading.Channels;
using Gossip;

namespace Members;

/// <summary>Observes a member that joins, changes its tags and metadata, and leaves. Also shows ticks, for periodic work.</summary>
internal static class Events
{
    public static async Task RunAsync()
    {
        await using var watcher = await StartAsync(null);
        var seed = watcher.View.Local.Address.ToString();
        var printed = Channel.CreateUnbounded<ClusterChange>();
        var watching = Task.WhenAll(WatchMembersAsync(watcher, printed.Writer), WatchLoadAsync(watcher));

        // A hook receives the same events as a callback.
        using var hook = watcher.Hook<MemberChanged>(static (changed, _) =>
        {
            if (changed.Change is { Kind: ClusterChangeKind.Added, Member.IsLocal: false })
            {
                Console.WriteLine("Hook: a member was added");
            }

            return ValueTask.CompletedTask;
        });

        // Gossip and watches combine changes that follow each other quickly, so each step waits until its change is printed.
        await using var other = await StartAsync(seed);
        await WaitUntilPrintedAsync(static change => change.Member.State == MemberState.Alive);
        await other.AddTagAsync("worker");
        await other.SetMetadataAsync("load", 0.25);
        await WaitUntilPrintedAsync(static change => change.Member.Metadata.ContainsKey("load"));
        await other.LeaveAsync();
        await WaitUntilPrintedAsync(static change => change.Member.State == MemberState.Left);

        await foreach (var view in watcher.TicksAsync(TimeSpan.FromMilliseconds(200)).Take(3))
        {
            Console.WriteLine($"Tick: {view.Present.Count()} present");
        }

        await other.JoinAsync([seed]);
        await WaitUntilPrintedAsync(static change => change.Kind == ClusterChangeKind.Restarted);
        await watcher.StopAsync();
        await watching; // the watches end with their node

        ValueTask<ClusterChange> WaitUntilPrintedAsync(Func<ClusterChange, bool> isAwaited) => printed.Reader.ReadAllAsync().FirstAsync(isAwaited);
    }

    private static async Task WatchMembersAsync(GossipNode node, ChannelWriter<ClusterChange> printed)
    {
        await foreach (var change in node.WatchAsync())
        {
            if (!change.Member.IsLocal)
            {
                Console.WriteLine($"{change.Kind}: {change.Member.State}, tags [{string.Join(", ", change.Member.Tags)}]");
                await printed.WriteAsync(change);
            }
        }
    }

    private static async Task WatchLoadAsync(GossipNode node)
    {
        await foreach (var change in node.WatchMetadataAsync("load"))
        {
            Console.WriteLine($"Load: {change.Current}");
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
