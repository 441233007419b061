namespace Gossip.World;

/// <summary>Sends to the tag of the silos in each way, and holds each result against what the handlers got, and against Orleans' true table.</summary>
internal sealed class SiloUsers(NodeWorld world, List<PlayedSilo> silos)
{
    private const string Topic = "updates";

    /// <summary>A silo that is about to serve holds messages until its notice has reached the clients, which poll each second.</summary>
    private static readonly TimeSpan LongestUndisturbed = TimeSpan.FromSeconds(2.5);

    private static readonly Target Everyone = Target.Tag(PlayedSilo.Tag).IncludingSelf();

    private readonly List<Call> _calls = [];
    private readonly Dictionary<(PlayedSilo From, PlayedSilo To, Way Way), int> _latest = [];
    private readonly List<(PlayedSilo? Victim, TimeSpan End, bool IsCrash)> _harms = [];

    private enum Way
    {
        Send,
        Publish,
        Gather,
        SendToOne,
        AskOne,
    }

    public int Open { get; private set; }

    public int Count => _calls.Count;

    /// <summary>Records that a node, or with null each node, does not answer for a time.</summary>
    public void Harm(PlayedSilo? victim, double seconds, bool isCrash = false) => _harms.Add((victim, world.Time.Now + TimeSpan.FromSeconds(seconds), isCrash));

    public void Handle(PlayedSilo silo)
    {
        silo.Node.Messages.Handle<int>((number, _, _) => Record(silo, number), new() { Ordering = MessageOrdering.BySender });
        silo.Node.Messages.HandleRequest<int, int>(async (number, _, _) =>
        {
            await Record(silo, number);
            return number;
        });
    }

    public Task SubscribeAsync(PlayedSilo silo) =>
        silo.Node.Topics.SubscribeAsync<int>(Topic, (number, _, _) => Record(silo, number), new() { Ordering = MessageOrdering.BySender });

    public async Task RunAsync(PlayedSilo sender)
    {
        var anyOne = Target.RoundRobin(Everyone); // a random target has a seed of its own
        for (; !sender.IsAskedToStop && !sender.Process.IsEnding; await sender.Process.PassAsync(world.Between(0.01, 0.2)))
        {
            _calls.Add(new Call(_calls.Count, world.Pick(Enum.GetValues<Way>()), sender, world.Time.Now, silos.FindAll(static silo => silo.IsServing)));
            world.Watch(CheckAsync(_calls[^1], anyOne));
        }
    }

    /// <summary>Makes a call, and returns its failure or null.</summary>
    private static async Task<string?> MakeAsync(Call call, Target anyOne)
    {
        var (node, number) = (call.Sender.Node, call.Number);
        try
        {
            return call.Way switch
            {
                Way.Publish => await node.Topics.PublishAsync(Topic, number) is { Succeeded: false } published ? $"{published}" : null,
                Way.Gather =>
                    (await node.Messages.RequestEachAsync<int, int>(Everyone, number).ToListAsync()).Find(static each => !each.Succeeded)?.Error!.Message,
                Way.AskOne => await node.Messages.RequestAsync<int, int>(anyOne, number) == number ? null : "a wrong reply",
                _ => await node.Messages.SendAsync(call.Way == Way.Send ? Everyone : anyOne, number) is { Succeeded: false } sent ? $"{sent}" : null,
            };
        }
        catch (GossipException e)
        {
            return e.Message;
        }
    }

    private async Task CheckAsync(Call call, Target anyOne)
    {
        Open++;
        var failure = await MakeAsync(call, anyOne);
        Open--;
        var harms = _harms.FindAll(harm => harm.End >= call.Begun);
        if (call.Sender.Process.IsEnding)
        {
            return;
        }

        if (failure is null && (call.IsToOne ? call.Got.Count == 0 : call.Serving.Exists(silo => silo.IsServing && !call.Got.Contains(silo))))
        {
            throw new ViolationException("succeeded", $"{call} succeeded, but of {string.Join(' ', call.Serving)} only [{string.Join(' ', call.Got)}] have it");
        }

        if (failure is not null && !harms.Exists(static harm => harm.IsCrash))
        {
            throw new ViolationException("outlasts", $"{call} failed although no silo crashed: {failure}");
        }

        if (harms.Count == 0 && world.Time.Now - call.Begun > LongestUndisturbed)
        {
            throw new ViolationException("prompt", $"{call} took {world.Time.Now - call.Begun} while silos only started and stopped");
        }
    }

    private ValueTask Record(PlayedSilo silo, int number)
    {
        var call = _calls[number];
        var lane = (call.Sender, silo, call.Way);
        var isDisturbed = _harms.Exists(harm => harm.End >= call.Begun && (harm.Victim is null || harm.Victim == silo || harm.Victim == call.Sender));
        var rule = !call.Got.Add(silo) || (call.IsToOne && call.Got.Count > 1) ? "once"
            : call.Way is Way.Send or Way.Publish && _latest.GetValueOrDefault(lane) > number ? "order"
            : !isDisturbed && !call.IsToOne && call.Serving.Contains(silo) && world.Time.Now - call.Begun > LongestUndisturbed ? "prompt"
            : null;
        _latest[lane] = number;
        if (rule is not null)
        {
            world.Fail(new ViolationException(rule, $"{silo} has handled {call}"));
        }

        return default;
    }

    private sealed record Call(int Number, Way Way, PlayedSilo Sender, TimeSpan Begun, List<PlayedSilo> Serving)
    {
        public HashSet<PlayedSilo> Got { get; } = [];

        public bool IsToOne => Way is Way.SendToOne or Way.AskOne;

        public override string ToString() => $"{Way} {Number} of {Sender} from {Begun.TotalSeconds:F3} s";
    }
}
