namespace Gossip.World;

/// <summary>A client freezes. After 20 s it holds up no silo's notice, but still gets the messages that can wait for it.</summary>
internal static class VanishedClient
{
    private const int MessageType = 7301;

    public static async Task PlayAsync(Deployment cluster)
    {
        var world = cluster.World;
        cluster.IsIdle = true;
        var client = cluster.StartClient();
        await world.PassAsync(6);
        using var handler = client.Node.Messages.Handle(MessageType, static (_, _) => ValueTask.CompletedTask);
        var pause = cluster.Faults.PauseAsync(client, 24);
        await world.PassAsync(21);

        var began = world.Time.Now;
        await cluster[0].Node.Messages.HostLink.EndServingAsync(CancellationToken.None);
        if (world.Time.Now - began > TimeSpan.FromSeconds(0.1))
        {
            throw new ViolationException("prompt", $"a frozen client holds up a notice for {world.Time.Now - began}");
        }

        var result = await cluster[1].Node.Messages.SendAsync(Target.Clients, MessageType, MessagePayload.Empty, new() { Timeout = TimeSpan.FromSeconds(30) });
        if (!result.Succeeded)
        {
            throw new ViolationException("succeeded", $"a message misses a paused client: {result}");
        }

        await pause;
        await world.PassAsync(2);
        if (cluster.Wanted.Find(static member => member.Node.Clients.Count == 0) is { } unaware)
        {
            throw new ViolationException("succeeded", $"{unaware} would give the client no notice");
        }
    }
}
