using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>What a <see cref="ExtendedProbe"/> asks the members about the target of a probe.</summary>
[Flags]
internal enum ExtendedProbeQuery
{
    None = 0,

    /// <summary>
    /// Whether the target answers a ping. Asked after a helper's nack. Other packets do not count, because a member that cannot receive still sends.
    /// </summary>
    Ack = 1,

    /// <summary>
    /// Whether the target answers on a connection. Asked after this node's connection failed, because a firewall usually spares open connections.
    /// </summary>
    AckOnStream = 2,

    /// <summary>Whether the target sends any membership packet. Asked after its machine refused a connection, because an ended process sends nothing.</summary>
    AnyPacket = 4,
}

/// <summary>
/// Asks further members about the target of a probe that is about to fail. Behind a firewall, the few helpers can miss the members that still reach the
/// target. The probe's deadline stays, so a crash is found no later.
/// </summary>
/// <remarks>
/// The question for any packet is a ping request without an endpoint. After a crash, many members ask that question at
/// once. To save traffic, the receiver sends no nacks, and pings the target once for all of them.
/// </remarks>
internal sealed class ExtendedProbe(EngineContext context, List<Probe> probes, Action<Member> ping)
{
    /// <summary>The number of probes that may ask one question at once. After many crashes, more would fill each <see cref="ProbeRelay"/>.</summary>
    private const int MaxProbes = 3;

    private const int MaxQuestions = 1024;

    /// <summary>
    /// The number of members that a probe asks. If a crash makes every node probe, it is also about the number of nodes that ask all members.
    /// </summary>
    private const int SampleSize = 32;

    /// <summary>The average number of unanswered questions that this node may send in a probe interval. It bounds the traffic after many crashes.</summary>
    private const int QuestionsPerInterval = 32;

    private readonly List<Question> _questions = [];
    private Instant _backoffUntil = Instant.LongAgo;

    private Instant Now => context.Now.Time;

    public void Ask(Probe probe, ExtendedProbeQuery question)
    {
        var target = probe.Target;
        var isRefused = question == ExtendedProbeQuery.AnyPacket;
        var isUndecided = isRefused ? target.IsPresent : target.State == MemberState.Alive;
        if (!isUndecided || probe.Asked.HasFlag(question) || probes.Count(other => other.Asked.HasFlag(question)) >= MaxProbes)
        {
            return;
        }

        // Each node's sequence starts at a random number, which spreads the load.
        var isChosen = probe.SkipsSampling || probe.Sequence % (ulong)Math.Max(1, context.Table.PresentCount) < SampleSize;
        var asksAll = isRefused && isChosen && Now >= _backoffUntil;
        probe.Asked |= question;
        probe.HasAskedAll |= asksAll;
        var request = new ProbeMessage
        {
            Sequence = probe.Sequence,
            Target = probe.Instance,
            Endpoint = isRefused ? default : target.Endpoint,
            Traits = question == ExtendedProbeQuery.AckOnStream ? target.Traits | MemberTraits.StreamOnly : target.Traits,
        };
        var slots = context.Table.SlotCount;
        var start = (int)(probe.Sequence % (ulong)slots);
        var left = asksAll ? slots : SampleSize;
        for (var i = 0; i < slots && left > 0; i++)
        {
            if (context.Table[(start + i) % slots] is not { IsPresent: true, Slot: not MemberTable.LocalSlot } member || member == target)
            {
                continue;
            }

            var wasAskedAsHelper = question == ExtendedProbeQuery.Ack && probe.IndexOfHelper(member.Id) >= 0;
            if (!wasAskedAsHelper)
            {
                var writer = context.Packets.BeginDatagram();
                request.Write(ref writer, MessageKind.PingRequest);
                context.Packets.SendTo(ref writer, member);
                context.Packets.AllowBypass(member);
                left--;
            }
        }
    }

    public void OnFailed(Probe probe)
    {
        if (probe.HasAskedAll)
        {
            _backoffUntil = Now + (context.Timing.ProbeInterval * (context.Table.PresentCount / QuestionsPerInterval));
        }
    }

    public void OnQuestion(in ProbeMessage request, Member? requester, in PacketSource source)
    {
        DropExpired();
        if (requester is null || _questions.Count >= MaxQuestions)
        {
            return;
        }

        var instance = request.Target;
        if (context.Table.FindInstance(instance) is not { IsPresent: true } target || target == context.Self)
        {
            return;
        }

        var pings = !_questions.Exists(other => other.HasPinged && other.Target == instance);
        _questions.Add(new Question(instance, request.Sequence, requester, source, Now + context.Timing.RefusalTimeout, pings));
        if (pings)
        {
            ping(target);
        }
    }

    /// <summary>Acknowledges the questions about the sender of a packet.</summary>
    public void OnPacket(NodeInstance sender)
    {
        DropExpired();
        for (var i = _questions.Count - 1; i >= 0; i--)
        {
            if (_questions[i].Target == sender)
            {
                var writer = context.Packets.BeginDatagram();
                new ProbeMessage { Sequence = _questions[i].Sequence }.Write(ref writer, MessageKind.Ack);
                context.Packets.Reply(ref writer, _questions[i].Source, _questions[i].Requester);
                _questions.RemoveAt(i);
            }
        }
    }

    private void DropExpired()
    {
        var count = 0;
        while (count < _questions.Count && _questions[count].Deadline <= Now)
        {
            count++;
        }

        _questions.RemoveRange(0, count);
    }

    private readonly record struct Question(NodeInstance Target, ulong Sequence, Member Requester, PacketSource Source, Instant Deadline, bool HasPinged);
}
