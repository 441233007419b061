using System.Globalization;
using Gossip;

namespace Messages;

/// <summary>
/// Sends requests to one node, whose errors become exceptions, and to all nodes, which yields each reply as it arrives. Also shows a request
/// from a client, a node that is not a member of the cluster.
/// </summary>
internal static class Requests
{
    public static async Task RunAsync()
    {
        await using var caller = await StartAsync(null);
        var seed = caller.View.Local.Address.ToString();
        await using var fast = await StartAsync(seed);
        await using var slow = await StartAsync(seed);
        await caller.WaitForMembersAsync(3);

        var square = await caller.Messages.RequestAsync(Target.Node(fast.Id), new Square("12"));
        Console.WriteLine($"12 x 12 is {square}");

        try
        {
            await caller.Messages.RequestAsync(Target.Node(fast.Id), new Square("twelve"));
        }
        catch (RemoteHandlerException error)
        {
            Console.WriteLine($"The handler threw {error.RemoteType}");
        }

        try
        {
            await caller.Messages.RequestAsync(Target.Node(fast.Id), new Cube("12"));
        }
        catch (NoHandlerException error)
        {
            Console.WriteLine($"No handler: {error.Message}");
        }

        // A request to all nodes yields a reply from each node that answers in time, and an error for each other node.
        fast.Messages.HandleRequest<Poll, string>(static (_, _, _) => ValueTask.FromResult("at once"));
        slow.Messages.HandleRequest<Poll, string>(static async (_, _, token) =>
        {
            token.Register(static () => Console.WriteLine("The slow handler is cancelled with its request"));
            await Task.Delay(TimeSpan.FromMinutes(1), token);
            return "too late";
        });
        await foreach (var each in caller.Messages.RequestEachAsync(Target.All, new Poll(), new RequestOptions { Timeout = TimeSpan.FromSeconds(1) }))
        {
            Console.WriteLine(each.Succeeded ? $"Reply: {each.Reply}" : $"Error: {each.Error!.GetType().Name}");
        }

        var options = new GossipOptions { ClusterName = "requests", Client = true, Profile = GossipProfile.Local, Seeds = { seed } };
        await using var client = await GossipNode.StartAsync(options);
        square = await client.Messages.RequestAsync(Target.Node(fast.Id), new Square("7"));
        Console.WriteLine($"A client learns that 7 x 7 is {square}. The cluster still has {caller.View.Members.Length} members");
    }

    private static async Task<GossipNode> StartAsync(string? seed)
    {
        var options = new GossipOptions { ClusterName = "requests", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        var node = GossipNode.Create(options);
        node.Messages.HandleRequest<Square, int>((square, _, _) =>
        {
            var number = int.Parse(square.Number, CultureInfo.InvariantCulture);
            return ValueTask.FromResult(number * number);
        });
        await node.StartAsync();
        return node;
    }

    // A request names the type of its reply, so the caller needs no type arguments.
    private sealed record Square(string Number) : IGossipRequest<int>;

    private sealed record Cube(string Number) : IGossipRequest<int>;

    private sealed record Poll : IGossipRequest<string>;
}
