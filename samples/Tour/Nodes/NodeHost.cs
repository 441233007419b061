using Gossip;

namespace Tour.Nodes;

/// <summary>
/// Runs the program as a node. It starts a <see cref="GossipNode"/>, reports each change in its view of the cluster on standard output, and runs the
/// commands that arrive on standard input. It exits when standard input closes, so it never outlives its parent process.
/// </summary>
internal static class NodeHost
{
    /// <summary>The node's shutdown timeout. It is short, because the node has little left to do once its parent is gone.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private static readonly Lock Gate = new();

    public static async Task<int> RunAsync(NodeSettings settings)
    {
        using var input = new CommandInput();
        Write(new Starting(DateTimeOffset.UtcNow));
        var options = new GossipOptions
        {
            ClusterName = settings.ClusterName,
            NodeId = settings.Name,
            BindAddress = settings.BindAddress,
            Profile = GossipProfile.Local,
            StopTimeout = StopTimeout,
        };
        foreach (var tag in settings.Tags)
        {
            options.Tags.Add(tag);
        }

        if (settings.Seed is not null)
        {
            options.Seeds.Add(settings.Seed);
        }

        try
        {
            await using var node = await GossipNode.StartAsync(options);
            var commands = new NodeCommands(node);
            _ = WatchAsync(node);
            await input.ServeAsync(async (verb, words) =>
            {
                var result = await commands.RunAsync(verb, words);
                Report(node); // report before answering, so that the parent already sees the command's effect when the answer arrives
                return result;
            });
            return 0;
        }
        catch (GossipException e)
        {
            await Console.Error.WriteLineAsync($"{settings.Name}: {e.Message}");
            return 1;
        }
    }

    private static async Task WatchAsync(GossipNode node)
    {
        await foreach (var _ in node.WatchAsync())
        {
            Report(node);
        }
    }

    /// <summary>Reports the current view. The lock ensures that a later line never contains an older view.</summary>
    private static void Report(GossipNode node)
    {
        lock (Gate)
        {
            Write(new Snapshot(DateTimeOffset.UtcNow, [.. node.View.Members.Select(NodeCommands.Describe)]));
        }
    }

    private static void Write(Report report)
    {
        try
        {
            Console.Out.WriteLine(Line.Write(report));
            Console.Out.Flush();
        }
        catch (IOException)
        {
            // The parent has ended. Then standard input ends as well, which ends this process.
        }
    }
}
