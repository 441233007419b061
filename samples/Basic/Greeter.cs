using Gossip;
using Microsoft.Extensions.Hosting;

namespace Basic;

/// <summary>A message type. Every node registers it under the same number.</summary>
internal sealed record Greeting(string Text);

/// <summary>Prints members that join or leave, and greets those that join.</summary>
internal sealed class Greeter : BackgroundService
{
    private readonly GossipNode _node;
    private readonly TaskCompletionSource _greeted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Greeter(GossipNode node)
    {
        _node = node;

        // The host creates all services before it starts them, so the handler exists before the first greeting can arrive.
        node.Messages.Handle<Greeting>(OnGreeting);
    }

    /// <summary>Completes with the first greeting.</summary>
    public Task Greeted => _greeted.Task;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Say($"I am {_node.Instance} at {_node.View.Local.Address}");
        await foreach (var change in _node.WatchAsync(stoppingToken))
        {
            var member = change.Member;
            Say($"{change.Kind}: {member}, tags: {string.Join(", ", member.Tags)}");
            if (change.Kind is ClusterChangeKind.Added or ClusterChangeKind.Restarted && !member.IsLocal && member.IsPresent)
            {
                var greeting = new Greeting($"Hello {member.Id.Prefix}!");
                var sent = await _node.Messages.SendAsync(Target.Node(member.Id), greeting, stoppingToken);
                Say($"greeted {member.Id.Prefix}: {sent.Targets[0].Outcome}");
            }
        }
    }

    private ValueTask OnGreeting(Greeting greeting, MessageContext context, CancellationToken cancellationToken)
    {
        Say($"{context.Sender.Id.Prefix} says: {greeting.Text}");
        _greeted.TrySetResult();
        return ValueTask.CompletedTask;
    }

    private void Say(string text) => Console.WriteLine($"[{_node.Id.Prefix}] {text}");
}
