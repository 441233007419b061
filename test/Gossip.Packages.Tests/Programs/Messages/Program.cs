// Two nodes form a cluster, and one sends a message to all that have a tag.
using Gossip;

const int Greeting = 200;

await using var worker = await GossipNode.StartAsync(new GossipOptions { ClusterName = "packages", BindAddress = "127.0.0.1:0", Tags = { "worker" } });
using var handler = worker.Messages.Handle(Greeting, (context, cancellationToken) =>
{
    Console.WriteLine($"worker received: {context.ReadText()}");
    return ValueTask.CompletedTask;
});

await using var sender = await GossipNode.StartAsync(
    new GossipOptions { ClusterName = "packages", BindAddress = "127.0.0.1:0", Seeds = { worker.View.Local.Address.ToString() } });
await foreach (var change in sender.WatchAsync())
{
    if (sender.View.WithTag("worker").Any())
    {
        break;
    }
}

var result = await sender.Messages.SendAsync(Target.Tag("worker"), Greeting, MessagePayload.FromText("hello"));
return result.Succeeded ? 0 : 1;
