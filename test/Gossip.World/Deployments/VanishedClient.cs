namespace Gossip.World;

/// <summary>A client freezes. After 20 s it holds up no silo's notice, and the members list it again when it runs on.</summary>
internal static class VanishedClient
{
    public static async Task PlayAsync(Deployment cluster)
    {
        var world = cluster.World;
        cluster.IsIdle = true;
        var client = cluster.StartClient();
        await world.PassAsync(6);
        var pause = cluster.Faults.PauseAsync(client, 50);
        await world.PassAsync(21);

        var began = world.Time.Now;
        await cluster[0].Node.Messages.HostLink.EndServingAsync(CancellationToken.None);
        if (world.Time.Now - began > TimeSpan.FromSeconds(0.1))
        {
            throw new ViolationException("prompt", $"a frozen client holds up a notice for {world.Time.Now - began}");
        }

        await pause;
        await world.PassAsync(2);
        if (cluster.Wanted.Find(static member => !member.Node.Clients.Any()) is { } unaware)
        {
            throw new ViolationException("succeeded", $"{unaware} would give the client no notice");
        }
    }
}
