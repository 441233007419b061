using Gossip.Simulation.Messages;

namespace Gossip.World;

/// <summary>Simulates the users of a node, who send messages and requests, publish, and open streams at random.</summary>
internal sealed class Senders(NodeWorld world, Deliveries deliveries, Uploads uploads)
{
    private const int LongestBurst = 24;
    private const int LargestFilling = 3000;
    private const int LargeFilling = 5 * 1024 * 1024; // more than a frame
    private const int LargestUpload = 512 * 1024;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan LongestWork = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ShortestTimeout = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromSeconds(8);

    /// <summary>Runs until the node ends, or until it is stopped.</summary>
    public async Task LiveAsync(GossipNode node, Func<bool> goesOn)
    {
        while (node.State == GossipNodeState.Running && goesOn())
        {
            _ = ActAsync(node);
            await Task.Delay(world.Between(TimeSpan.Zero, LongestPause), world.Time).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends messages to all nodes until each node has handled the same one. The first message can miss a member that was accused just before the
    /// calm. The member refutes the accusation, and gets a later message.
    /// </summary>
    public async Task ReachAllAsync(GossipNode node)
    {
        while (await SendAsync(node, Target.All, Receivers.Plain, new SendOptions(), TimeSpan.Zero, 0).ConfigureAwait(false) is not { Succeeded: true } result
            || result.Targets.Length != world.Processes.Count(static process => process.IsRunning) - 1)
        {
            await Task.Delay(LongestPause, world.Time).ConfigureAwait(false);
        }
    }

    private async Task ActAsync(GossipNode node)
    {
        var others = node.View.Members.Where(static member => member is { IsLocal: false, IsPresent: true }).ToArray();
        if (others.Length == 0)
        {
            return;
        }

        var to = world.Pick(others).Instance.Id;
        var options = new SendOptions { Timeout = world.Between(ShortestTimeout, LongestTimeout) };
        switch (world.Random.Next(12))
        {
            case 0 or 1:
                await Task.WhenAll(
                    Enumerable.Range(0, 1 + world.Random.Next(LongestBurst)).Select(_ => SendAsync(node, Target.Node(to), Receivers.Ordered, options)))
                    .ConfigureAwait(false);
                break;
            case 2:
                await SendAsync(node, Target.All, Receivers.Plain, options).ConfigureAwait(false);
                break;
            case 3:
                await SendAsync(
                    node, Target.Node(to), world.Random.Next(3) == 0 ? Receivers.Unhandled : Receivers.Plain, options with { Delivery = Delivery.BestEffort })
                    .ConfigureAwait(false);
                break;
            case 4 or 5:
                await AskAsync(node, to, options.Timeout).ConfigureAwait(false);
                break;
            case 6 or 7:
                await PublishAsync(node, Receivers.News, options).ConfigureAwait(false);
                break;
            case 8:
                await PublishAsync(node, Receivers.Jobs, options).ConfigureAwait(false);
                break;
            case 9:
                await uploads.SendAsync(node, to, world.Random.Next(world.Random.Next(LargestUpload) + 1)).ConfigureAwait(false);
                break;
            case 10 when world.Random.Next(10) == 0:
                await SendAsync(node, Target.Node(to), Receivers.Plain, options, TimeSpan.Zero, LargeFilling).ConfigureAwait(false);
                break;
            default:
                await SendAsync(node, Target.Node(to), world.Random.Next(10) == 0 ? Receivers.Unhandled : Receivers.Plain, options).ConfigureAwait(false);
                break;
        }
    }

    private Task<SendResult?> SendAsync(GossipNode node, Target target, int type, SendOptions options) =>
        SendAsync(node, target, type, options, Work(), world.Random.Next(LargestFilling));

    private async Task<SendResult?> SendAsync(GossipNode node, Target target, int type, SendOptions options, TimeSpan work, int filling)
    {
        var number = deliveries.Begin($"{options.Delivery} {type} from {node.Instance} to {target}, {filling} bytes", options.Timeout);
        try
        {
            var result = await node.Messages.SendAsync(target, type, Payload(number, work, filling), options).ConfigureAwait(false);
            foreach (var each in result.Targets)
            {
                Record(number, each.Target, each.Outcome, each.Error);
            }

            return result;
        }
        catch (GossipException)
        {
            return null; // the node ended before the message was sent
        }
        finally
        {
            deliveries.End(number);
        }
    }

    private async Task AskAsync(GossipNode node, NodeId to, TimeSpan timeout)
    {
        var number = deliveries.Begin($"a request from {node.Instance} to {to}", timeout);
        var instance = node.View.Find(to)?.Instance ?? default;
        try
        {
            var reply = await node.Messages
                .RequestAsync(to, Receivers.Question, Payload(number, Work(), 0), new RequestOptions { Timeout = timeout })
                .ConfigureAwait(false);
            Record(number, instance, SendOutcome.Handled, null);
            if (BitConverter.ToInt64(reply.Encoded.Span) != number)
            {
                deliveries.Break(Deliveries.Truth, $"the reply to request {number} belongs to another request");
            }
        }
        catch (RemoteHandlerException e)
        {
            Record(number, instance, SendOutcome.Failed, e.Message);
        }
        catch (RequestRefusedException e)
        {
            Record(number, instance, SendOutcome.Refused, e.Message);
        }
        catch (GossipException)
        {
            // Whether it was handled is not known.
        }
        finally
        {
            deliveries.End(number);
        }
    }

    private async Task PublishAsync(GossipNode node, string topic, SendOptions options)
    {
        var number = deliveries.Begin($"to {topic} from {node.Instance}", options.Timeout);
        try
        {
            var result = await node.Topics.PublishAsync(topic, Receivers.Plain, Payload(number, Work(), 0), options).ConfigureAwait(false);
            foreach (var each in result.Targets)
            {
                Record(number, each.Target, each.Outcome, each.Error, each.QueueGroup ?? Receivers.Reader);
                world.Counts.Count(Happening.Published, each.Outcome == SendOutcome.Handled ? 1 : 0);
            }
        }
        catch (GossipException)
        {
            // The node ended before it was sent.
        }
        finally
        {
            deliveries.End(number);
        }
    }

    private void Record(long number, NodeInstance at, SendOutcome outcome, string? error, string? part = null)
    {
        world.Counts.Count(Enum.Parse<Happening>(outcome.ToString()));
        deliveries.OnOutcome(number, at, outcome, error, part);
    }

    private TimeSpan Work() => world.Random.Next(2) == 0 ? TimeSpan.Zero : world.Between(TimeSpan.Zero, LongestWork);

    private MessagePayload Payload(long number, TimeSpan work, int filling) =>
        new SimulatedMessage(number, work, Fails: world.Random.Next(20) == 0 && filling > 0).ToPayload(filling);
}
