using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Members;

/// <summary>
/// The shortest useful program: a generic host that is a member of a cluster, prints which members join or leave, and greets them. Options come
/// from the Gossip section of appsettings.json, and from code.
/// </summary>
internal static class Basic
{
    public static async Task RunAsync()
    {
        // Port 0 means any free port, so the sample runs anywhere. The second host gets the address of the first one as its seed.
        using var first = Build([], options => options.BindAddress = "127.0.0.1:0");
        await first.StartAsync();
        var address = first.Services.GetRequiredService<GossipNode>().View.Local.Address;
        using var second = Build([], options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add(address.ToString());
        });
        await second.StartAsync();

        await Task.WhenAll(Greeted(first), Greeted(second));
        await second.StopAsync();
        await first.StopAsync();
    }

    /// <summary>Runs one host until Ctrl+C. Hosts in several terminals find each other.</summary>
    public static Task StayAsync(string[] arguments) => Build(arguments).RunAsync();

    private static IHost Build(string[] arguments, Action<GossipOptions>? configure = null)
    {
        // `dotnet run` uses the shell's working directory, but appsettings.json is next to the executable.
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { Args = arguments, ContentRootPath = AppContext.BaseDirectory });
        builder.AddGossip(configure);
        builder.Services.AddHostedService<Greeter>();

        // A singleton keeps its state between messages.
        builder.Services.AddSingleton<GreetingHandler>();
        builder.Services.AddGossipHandler<GreetingHandler>();
        return builder.Build();
    }

    private static Task Greeted(IHost host) => host.Services.GetRequiredService<GreetingHandler>().Greeted;
}

/// <summary>A message. Nodes know its type by name, so it needs no registration.</summary>
internal sealed record Greeting(string Text);

/// <summary>Prints members that join or leave, and greets those that join.</summary>
internal sealed class Greeter(GossipNode node) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Say($"I am {node.Instance} at {node.View.Local.Address}");
        await foreach (var change in node.WatchAsync(stoppingToken))
        {
            var member = change.Member;
            Say($"{change.Kind}: {member}, tags: {string.Join(", ", member.Tags)}");
            if (change.Kind is ClusterChangeKind.Added or ClusterChangeKind.Restarted && !member.IsLocal && member.IsPresent)
            {
                var greeting = new Greeting($"Hello {member.Id.Prefix}!");
                var sent = await node.Messages.SendAsync(Target.Node(member.Id), greeting, stoppingToken);
                Say($"greeted {member.Id.Prefix}: {sent.Targets[0].Outcome}");
            }
        }
    }

    private void Say(string text) => Console.WriteLine($"[{node.Id.Prefix}] {text}");
}

/// <summary>Prints the greetings that this node receives.</summary>
internal sealed class GreetingHandler(GossipNode node) : IMessageHandler<Greeting>
{
    private readonly TaskCompletionSource _greeted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the first greeting.</summary>
    public Task Greeted => _greeted.Task;

    public ValueTask HandleAsync(Greeting message, MessageContext context, CancellationToken cancellationToken)
    {
        Console.WriteLine($"[{node.Id.Prefix}] {context.Sender.Id.Prefix} says: {message.Text}");
        _greeted.TrySetResult();
        return ValueTask.CompletedTask;
    }
}
