// A one-file script that registers its type, and stores a number and a type that it has not registered.
using Gossip;

var options = new GossipOptions
{
    ClusterName = "packages",
    BindAddress = "127.0.0.1:0",
    Table = new TableOptions { OperationTimeout = TimeSpan.FromMinutes(1) },
};
options.MessageTypes.Register<Greeting>(MessageTypeNumber.FirstUser);
await using var node = await GossipNode.StartAsync(options);

var received = new TaskCompletionSource<string>();
await node.Topics.SubscribeAsync<Greeting>("greetings", (greeting, context, cancellationToken) =>
{
    received.SetResult(greeting.Text);
    return ValueTask.CompletedTask;
});
await node.Topics.PublishAsync("greetings", new Greeting("hello"));
await node.Store.SetAsync("n", 42);
await node.Store.IncrementAsync("n");
Console.WriteLine($"received {await received.Task} and stored {await node.Store.GetAsync<int>("n")}");

try
{
    await node.Store.SetAsync("settings", new Settings(3));
}
catch (PayloadException e)
{
    Console.WriteLine(e.Message);
}

record Greeting(string Text);

record Settings(int Retries);
