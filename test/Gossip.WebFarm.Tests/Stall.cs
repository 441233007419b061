namespace Gossip.WebFarm.Tests;

/// <summary>Holds a node's handlers as a blocked thread pool does, while the node stays a member.</summary>
internal sealed class Stall
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Stall(GossipNode node) => node.Messages.Use(async (message, next, token) =>
    {
        await _ended.Task.WaitAsync(token);
        return await next(message, token);
    });

    public void End() => _ended.SetResult();
}
