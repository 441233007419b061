using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Decides for each member whether this node sends it datagrams or uses the connection. All senders follow the decision: the engine through
/// <see cref="Member.StreamOnly"/>, and messaging through <see cref="ClusterMember.TcpOnly"/> in the view.
/// </summary>
/// <remarks>
/// <para>
/// A check pings a member in steps, both by datagram and on the connection. One acknowledged datagram ends it. The path counts as blocked only if the member
/// keeps answering on the connection meanwhile, which a crashed or paused member does not. Pings are answered the way they arrived, so a check also finds a
/// block in one direction, and works with nodes of every version.
/// </para>
/// <para>
/// If no other member answers datagrams either, the block is at this node. It then uses connections for all members, and announces that it receives no
/// datagrams. The members of a large cluster therefore need not find that out one by one.
/// </para>
/// </remarks>
internal sealed class DatagramPaths(EngineContext context, MembershipRules rules, Action<Member> onBlocked) : IEnginePart
{
    /// <summary>The number of steps that use only datagrams. A few lost packets therefore open no connection.</summary>
    private const int QuietSteps = 4;

    /// <summary>
    /// The number of further steps in which the member must answer only on the connection. Twelve datagrams in a row are then unanswered. At a loss of 10 % in
    /// each direction, that happens in 2 of 10^9 checks.
    /// </summary>
    private const int MissesToBlock = 8;

    /// <summary>The number of steps after which a check ends without a verdict. It leaves time for a slow dial.</summary>
    private const int MaxSteps = 32;

    /// <summary>The number of datagrams in a row that must be answered to open a path, so that a path that loses most of them stays blocked.</summary>
    private const ulong AnswersToOpen = 3;

    /// <summary>The time between two rounds of pings on blocked paths, in steps.</summary>
    private const int StepsPerRetry = 5;

    /// <summary>The number of blocked paths that one round tries. It bounds the traffic in a large cluster.</summary>
    private const int PathsPerRetry = 8;

    /// <summary>
    /// The sequence number of a check's pings, far above those of all other pings. The pings on a blocked path count up from it.
    /// </summary>
    private const ulong CheckSequence = 1UL << 35;

    /// <summary>The traits of a node that gets no answers by datagram.</summary>
    private const MemberTraits CutOff = MemberTraits.StreamOnly | MemberTraits.UdpBlocked;

    private readonly List<Member> _checked = [];
    private Member? _lastAnswered;
    private Instant _nextStep = Instant.Never;
    private Instant _nextRetry = Instant.Never;
    private int _retrySlot;
    private bool _isRunning;

    public Instant NextDeadline => Instant.Min(_nextStep, _nextRetry);

    /// <summary>Whether this node is trying blocked paths. Its host may refuse those datagrams, which says nothing about the node's health.</summary>
    public bool IsRetrying { get; private set; }

    private Instant Now => context.Now.Time;

    private TimeSpan StepInterval => context.Timing.PathCheckStep;

    private bool IsCutOff => context.Self.Datagrams != UdpReachability.Open;

    public void Start() => _isRunning = !context.Self.StreamOnly;

    public void Stop()
    {
        _isRunning = false;
        _nextStep = Instant.Never;
        _nextRetry = Instant.Never;
    }

    /// <summary>Handles users' datagrams that were sent to an endpoint. In a large cluster, the next probe of that member can be minutes away.</summary>
    public void OnUsed(in NodeEndpoint endpoint)
    {
        foreach (var member in context.Table.All)
        {
            if (member.Endpoint == endpoint && member.Path.LastAnswer < Now - (StepsPerRetry * StepInterval))
            {
                Check(member);
            }
        }
    }

    /// <summary>Starts to check the path to a member, unless a check is running or the member gets no datagrams.</summary>
    public void Check(Member member)
    {
        if (!_isRunning || member.Path.Steps != 0)
        {
            return;
        }

        if (!member.StreamOnly && MayPing(member))
        {
            member.Path = member.Path with { CheckStarted = Now, Steps = 1, Misses = 0 };
            _checked.Add(member);
            Ping(member, CheckSequence, TransmitPath.Datagram);
            _nextStep = Instant.Min(_nextStep, Now + StepInterval);
        }
    }

    /// <summary>Records the way that any acknowledgement arrived. Returns false if it is not for a ping that this class sent.</summary>
    public bool OnAck(in ProbeMessage ack, in PacketSource source, Member? sender)
    {
        var answers = ack.Sequence - CheckSequence;
        if (sender is not null && source.IsStream)
        {
            sender.Path.HasAnsweredOnStream = true;
        }
        else if (sender is not null)
        {
            sender.Path.LastAnswer = Now;
            _lastAnswered = sender;
            if (_isRunning && sender.Datagrams != UdpReachability.Open && answers is > 0 and <= AnswersToOpen)
            {
                OnRetryAnswered(sender, answers);
            }
        }

        return answers <= AnswersToOpen;
    }

    public void OnTick()
    {
        if (Now >= _nextStep)
        {
            StepAll();
        }

        if (Now >= _nextRetry)
        {
            Retry();
        }
    }

    /// <summary>Whether a member has a UDP socket to answer from.</summary>
    private static bool MayPing(Member member) =>
        member is { IsPresent: true, Slot: not MemberTable.LocalSlot, Endpoint.HasSocket: true } && (member.Traits & CutOff) != MemberTraits.StreamOnly;

    private bool HasAnyAnsweredSince(Instant time) => _lastAnswered?.Path.LastAnswer >= time;

    private void StepAll()
    {
        var mayBeCutOff = false;
        for (var i = _checked.Count - 1; i >= 0; i--)
        {
            var member = _checked[i];
            if (TryStep(member))
            {
                mayBeCutOff |= member.Path.Steps > QuietSteps && !HasAnyAnsweredSince(member.Path.CheckStarted);
            }
            else
            {
                member.Path.Steps = 0;
                _checked[i] = _checked[^1];
                _checked.RemoveAt(_checked.Count - 1);
            }
        }

        if (mayBeCutOff)
        {
            PingOthers();
        }

        _nextStep = _checked.Count > 0 ? Now + StepInterval : Instant.Never;
    }

    /// <summary>Takes the next step of a check. Returns false if the check has ended.</summary>
    private bool TryStep(Member member)
    {
        ref var path = ref member.Path;
        var isAnswered = path.LastAnswer >= path.CheckStarted;
        var isCheckable = MayPing(member) && context.Table.Contains(member);
        if (isAnswered || !isCheckable || path.Steps == MaxSteps)
        {
            return false;
        }

        if (path.Steps > QuietSteps && path.HasAnsweredOnStream)
        {
            path.Misses++;
            if (path.Misses == MissesToBlock)
            {
                Block(member);
                return false;
            }
        }

        path.HasAnsweredOnStream = false;
        Ping(member, CheckSequence, TransmitPath.Datagram);
        path.Steps++;
        if (path.Steps > QuietSteps)
        {
            Ping(member, CheckSequence, TransmitPath.Stream);
        }

        return true;
    }

    /// <summary>Finds out whether any member answers datagrams. The one that answered last is the most likely: it may be at the same site.</summary>
    private void PingOthers()
    {
        if (_lastAnswered is { } last && MayPing(last))
        {
            Ping(last, CheckSequence, TransmitPath.Datagram);
        }

        if (context.PickPresent(MayPing) is { } other)
        {
            Ping(other, CheckSequence, TransmitPath.Datagram);
        }
    }

    private void Block(Member member)
    {
        member.Datagrams = UdpReachability.Blocked;
        if (!IsCutOff && !HasAnyAnsweredSince(member.Path.CheckStarted))
        {
            ChangeAll(UdpReachability.Open, UdpReachability.PresumedBlocked, context.Self.Traits | CutOff);
        }

        IsRetrying = true;
        context.Outbox.ViewChanged = true;
        _nextRetry = Instant.Min(_nextRetry, Now + (StepsPerRetry * StepInterval));
        onBlocked(member);
    }

    /// <summary>Pings the next few members with a blocked path. Gone members keep their verdict, so that a connection finds them after a partition.</summary>
    private void Retry()
    {
        var pinged = 0;
        var isAnyBlocked = false;
        for (var i = 0; i < context.Table.SlotCount && pinged < PathsPerRetry; i++)
        {
            _retrySlot = (_retrySlot + 1) % context.Table.SlotCount;
            if (context.Table[_retrySlot] is { Datagrams: not UdpReachability.Open } member)
            {
                isAnyBlocked = true;
                if (MayPing(member))
                {
                    pinged++;
                    Ping(member, CheckSequence + 1, TransmitPath.Datagram);
                }
            }
        }

        if (IsCutOff && pinged == 0 && !context.Table.All.Any(static member => member.State == MemberState.Dead))
        {
            // All members that use UDP have left, so no answer could ever lift the verdict. Dead ones may only be behind a partition.
            ChangeAll(UdpReachability.PresumedBlocked, UdpReachability.Open, context.Options.Traits);
            context.Outbox.ViewChanged = true;
        }

        IsRetrying = pinged > 0;
        _nextRetry = isAnyBlocked ? Now + (StepsPerRetry * StepInterval) : Instant.Never;
    }

    private void OnRetryAnswered(Member member, ulong answers)
    {
        if (answers < AnswersToOpen)
        {
            Ping(member, CheckSequence + answers + 1, TransmitPath.Datagram);
            return;
        }

        member.Datagrams = UdpReachability.Open;
        context.Outbox.ViewChanged = true;
        if (IsCutOff)
        {
            ChangeAll(UdpReachability.PresumedBlocked, UdpReachability.Open, context.Options.Traits);
        }
    }

    /// <summary>Changes a verdict for all members including this node, and announces new traits. Members take them only with a higher incarnation.</summary>
    private void ChangeAll(UdpReachability from, UdpReachability to, MemberTraits traits)
    {
        foreach (var member in context.Table.All)
        {
            if (member.Datagrams == from)
            {
                member.Datagrams = to;
            }
        }

        context.Self.Traits = traits;
        rules.Refute(context.Self.Incarnation);
    }

    private void Ping(Member member, ulong sequence, TransmitPath path)
    {
        var writer = context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = sequence, Target = member.Instance }.Write(ref writer, MessageKind.Ping);
        context.Packets.SendTo(ref writer, member, path);
    }
}
