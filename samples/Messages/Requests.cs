using System.Globalization;
using Gossip;
using Samples;

namespace Messages;

/// <summary>
/// Sends requests to one node, whose errors become exceptions, and to all nodes, which yields each reply as it arrives. Also shows a request
/// from a client, a node that is not a member of the cluster.
/// </summary>
internal static class Requests
{
    public static async Task RunAsync(Checklist checklist)
    {
        await using var asker = await StartAsync(null);
        var first = asker.View.Local.Address.ToString();
        await using var fast = await StartAsync(first);
        await using var other = await StartAsync(first);
        var givenUp = new TaskCompletionSource();
        using var slow = other.Messages.HandleRequest<Poll, string>(async (_, _, token) =>
        {
            using var registration = token.Register(() => givenUp.TrySetResult()); // the handler's token is cancelled with the request
            await Task.Delay(Timeout.Infinite, token);
            return "too late";
        });
        using var quick = fast.Messages.HandleRequest<Poll, string>(static (_, _, _) => ValueTask.FromResult("at once"));
        await asker.WaitForMembersAsync(3);

        var reply = await asker.Messages.RequestAsync(Target.Node(fast.Id), new Square("12"));
        checklist.Check("a reply", reply == 144, $"12 x 12 is {reply}");

        try
        {
            await asker.Messages.RequestAsync(Target.Node(fast.Id), new Square("twelve"));
            checklist.Check("remote error", false, "a word was squared");
        }
        catch (RemoteHandlerException error)
        {
            checklist.Check("remote error", error.RemoteType == typeof(FormatException).FullName, error.Message);
        }

        try
        {
            await asker.Messages.RequestAsync(Target.Node(fast.Id), new Cube("12"));
            checklist.Check("no handler", false, "a request without a handler was answered");
        }
        catch (NoHandlerException error)
        {
            checklist.Check("no handler", error.Target == fast.Instance, error.Message);
        }

        // A request to all nodes returns a reply for each node that answers in time, and an error for each node that does not.
        List<string> came = [];
        await foreach (var each in asker.Messages.RequestEachAsync(Target.All, new Poll(), new RequestOptions { Timeout = TimeSpan.FromSeconds(1) }))
        {
            came.Add(each.Succeeded ? each.Reply! : each.Error!.GetType().Name);
        }

        checklist.Check("all nodes", came is ["at once", nameof(RequestTimeoutException)], string.Join(", then ", came));
        checklist.Check("cancelled", await Checklist.WhenAsync(() => givenUp.Task.IsCompleted), "the token of the slow handler was cancelled");

        var options = new GossipOptions { ClusterName = "requests", Client = true, Profile = GossipProfile.Local, Seeds = { first } };
        await using var client = await GossipNode.StartAsync(options);
        reply = await client.Messages.RequestAsync(Target.Node(fast.Id), new Square("7"));
        checklist.Check(
            "a client",
            reply == 49 && asker.View.Members.Length == 3,
            $"7 x 7 is {reply}, and there are still {asker.View.Members.Length} members");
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
