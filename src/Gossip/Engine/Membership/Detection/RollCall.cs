using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Asks all members whether they receive a membership packet from the target of a probe, after its machine has refused a connection. It need not be an ack,
/// because a firewall can keep all pings from a process that still sends.
/// </summary>
/// <remarks>
/// The question is a ping request without an endpoint, which nodes before version 0.4 ignore. After a crash many members ask at once. So they get no nacks,
/// and their questions share the pings.
/// </remarks>
internal sealed class RollCall(EngineContext context, List<Probe> probes, Action<Member> ping)
{
    private const int MaxProbes = 3;
    private const int MaxQuestions = 1024;

    /// <summary>The average number of members that ask if all probe at once, as they do when a crash closes their connections.</summary>
    private const ulong SampleSize = 32;

    /// <summary>The average number of unanswered questions that this node may send in a probe interval. It bounds the traffic after many crashes.</summary>
    private const int QuestionsPerInterval = 32;

    private readonly List<Question> _questions = [];
    private long _restsUntil = long.MinValue;

    private long Now => context.Now.Ticks;

    public void Ask(Probe probe)
    {
        // Each node's sequence starts at a random number.
        var isChosen = probe.SkipsSampling || probe.Sequence % (ulong)Math.Max(1, context.Table.PresentCount) < SampleSize;
        if (!isChosen || Now < _restsUntil || !probe.Target.IsPresent || probes.Count(static other => other.HasAskedAll) >= MaxProbes)
        {
            return;
        }

        probe.HasAskedAll = true;
        foreach (var member in context.Table.All)
        {
            if (member is { IsPresent: true, Slot: not MemberTable.LocalSlot } && member != probe.Target)
            {
                var writer = context.Packets.BeginDatagram();
                new ProbeMessage { Sequence = probe.Sequence, Target = probe.Instance }.Write(ref writer, MessageKind.PingRequest);
                context.Packets.SendTo(ref writer, member);
                context.Packets.AllowBypass(member);
            }
        }
    }

    public void OnFailed(Probe probe)
    {
        if (probe.HasAskedAll)
        {
            _restsUntil = Now + (context.Timing.ProbeInterval.Ticks * (context.Table.PresentCount / QuestionsPerInterval));
        }
    }

    public void OnQuestion(in ProbeMessage request, Member? requester, in PacketSource source)
    {
        DropExpired();
        var instance = request.Target;
        if (requester is null || _questions.Count >= MaxQuestions || !context.Table.TryFind(instance.Id, out var target)
            || target.Instance != instance || !target.IsPresent || target == context.Self)
        {
            return;
        }

        var pings = !_questions.Exists(other => other.HasPinged && other.Target == instance);
        _questions.Add(new Question(instance, request.Sequence, requester, source, Now + context.Timing.RefusalTimeout.Ticks, pings));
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

    private readonly record struct Question(NodeInstance Target, ulong Sequence, Member Requester, PacketSource Source, long Deadline, bool HasPinged);
}
