using Gossip;

namespace Quorum.Nodes;

/// <summary>
/// Runs the program as a node. It starts a <see cref="GossipNode"/> that stores the table, and runs the commands that arrive on standard input. It
/// exits when standard input closes, so it never outlives its parent process.
/// </summary>
internal static class NodeHost
{
    /// <summary>The node's shutdown timeout. It is short, because the node has little left to do once its parent is gone.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    public static async Task<int> RunAsync(NodeSettings settings)
    {
        var options = new GossipOptions
        {
            ClusterName = settings.ClusterName,
            BindAddress = settings.Address,
            Profile = GossipProfile.Local,
            StopTimeout = StopTimeout,

            // This is all the setup that a table needs. The seed nodes create the table, and each node stores its copy in its own directory.
            Table = new TableOptions { DataDirectory = settings.DataDirectory, OperationTimeout = settings.TableTimeout },
        };
        foreach (var seed in settings.Seeds)
        {
            options.Seeds.Add(seed);
        }

        using var input = new CommandInput();
        try
        {
            await using var node = await GossipNode.StartAsync(options);
            await input.ServeAsync(new NodeCommands(node).RunAsync);
            return 0;
        }
        catch (GossipException e)
        {
            await Console.Error.WriteLineAsync($"{settings.Name}: {e.Message}");
            return 1;
        }
    }
}
