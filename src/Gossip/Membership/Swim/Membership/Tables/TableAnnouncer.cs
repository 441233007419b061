using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Tells nodes outside the view that this cluster has a table, by sending them a <see cref="TableAnnouncement"/>.</summary>
/// <remarks>
/// A seed that restarts without its data knows no member, and could bootstrap a second table. The members therefore call its address without backoff while it
/// is absent, and a starting node listens briefly before it bootstraps. Calls also track whether a cluster with another table (a rival) still runs.
/// </remarks>
internal sealed class TableAnnouncer(EngineContext context, JoinRequester join, FailureDetector detector, LocalMetadata metadata) : IEnginePart
{
    /// <summary>In a larger cluster each member calls less often, so that an address gets no more calls than from this many.</summary>
    private const int MaxCallers = 8;

    /// <summary>One call in this many uses a connection too, because datagrams to the address may be blocked.</summary>
    private const int CallsPerConnection = 2;

    /// <summary>The number of unanswered calls after which the other table counts as gone.</summary>
    private const int MaxUnanswered = 10;

    /// <summary>The token of a join that a call triggers. It is far from the tokens of the engine's other joins, which count down from -1.</summary>
    private const long JoinToken = long.MinValue;

    private readonly List<Member> _disconnected = [];
    private TableConflict? _rivalry;
    private TableConflict? _announced;
    private int _unanswered;
    private long _calls;
    private Instant _nextCall = Instant.Never;
    private Instant _nextRivalCall = Instant.Never;
    private Instant _nextJoin = Instant.LongAgo;

    public Instant NextDeadline => context.Self.State == MemberState.Left ? Instant.Never : Instant.Min(_nextCall, _nextRivalCall);

    private ClusterMergeGuard Guard => context.Guard;

    private Instant Now => context.Now.Time;

    public void SetTable(LocalTableInfo? table)
    {
        Guard.SetOwn(table);
        if (table is { Founders.Count: > 0 })
        {
            _nextCall = Instant.Min(_nextCall, Now);
        }
    }

    /// <summary>Calls a member until its probe has ended. Its process may have crashed, and the next one can start before any member suspects it.</summary>
    public void OnConnectionEnded(Member member)
    {
        if (Guard.Own is not null && !_disconnected.Contains(member))
        {
            _disconnected.Add(member);
            _nextCall = Instant.Min(_nextCall, Now + context.Timing.CallInterval);
        }
    }

    public bool IsCalling(in NodeEndpoint address) => Guard.Own?.Founders.Contains(address) == true;

    public void OnTick()
    {
        if (Now < NextDeadline)
        {
            return;
        }

        if (Now >= _nextCall)
        {
            CallAbsentNodes();
        }

        if (Now >= _nextRivalCall)
        {
            CheckRival();
        }
    }

    public void Stop()
    {
        // The table stays announced until the node has left.
    }

    /// <summary>Handles a packet from outside the view, whose table is not foreign.</summary>
    public void OnCompatible(TableIdTag mark, TableAnnouncement? call, in PacketSource source, Member? sender)
    {
        var from = call?.Side.Address ?? source.Endpoint;
        if (Guard.Own is null && !mark.IsBorrowed && !from.IsNone)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.Called) { Endpoint = from });
        }

        var isCallFromUnknownNode = call is not null && sender is null;
        if (isCallFromUnknownNode && context.Self.State == MemberState.Alive && Now >= _nextJoin)
        {
            _nextJoin = Now + context.Timing.ReconnectMin;
            join.Join(from, JoinToken);
        }
    }

    /// <summary>Handles a packet from a node of another table.</summary>
    public void OnForeign(TableIdTag mark, TableAnnouncement? call, in PacketSource source)
    {
        if (Guard.Own is null || mark.IsBorrowed)
        {
            return; // a borrowed mark does not prove that its table still exists
        }

        if (call is not null && ShouldTrack(call.Side))
        {
            if (_rivalry is null)
            {
                OnRivalMet(Guard.CanContest(mark));
            }

            _rivalry = new TableConflict(DescribeOwnSide(), call.Side);
            _unanswered = 0;
        }

        if (call is not { IsAnswer: true })
        {
            var writer = WriteCall(isAnswer: call is not null);
            context.Packets.Reply(ref writer, source, null);
        }
    }

    /// <summary>A split that a join through a seed can end is announced only if it outlasts that join.</summary>
    private void OnRivalMet(bool canContest)
    {
        _nextRivalCall = canContest ? Now + context.Timing.JoinTimeout : Now;
        if (canContest)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.RivalMet));
        }
    }

    /// <summary>Whether to record a rival's node. This node tracks only one, and switches to another only if the first has stopped answering.</summary>
    private bool ShouldTrack(TableMembers other) => _rivalry is null || other.Address == _rivalry.Other.Address || _unanswered > 1;

    private void CallAbsentNodes()
    {
        _disconnected.RemoveAll(member => !detector.IsBeingProbed(member));
        _nextCall = Instant.Never;
        var half = (context.Timing.CallInterval * Math.Max(1, context.Table.PresentCount / MaxCallers)).DividedBy(2);
        _calls++;
        var usesConnection = _calls % CallsPerConnection == 0;
        foreach (var address in Guard.Own!.Founders.Union(_disconnected.Select(static member => member.Endpoint)))
        {
            _nextCall = Now + half + context.Random.NextDuration(half);
            Call(address, usesConnection);
        }
    }

    private void CheckRival()
    {
        if (_unanswered >= MaxUnanswered || HasRivalJoined())
        {
            _rivalry = null;
        }

        _unanswered++;
        if (_rivalry is not null)
        {
            Call(_rivalry.Other.Address, usesConnection: true);
        }

        if (_rivalry != _announced)
        {
            Announce();
        }

        var isResolved = _rivalry is null && _announced is null;
        _nextRivalCall = isResolved ? Instant.Never : Now + context.Timing.ReconnectMin;
    }

    private bool HasRivalJoined()
    {
        foreach (var member in context.Table.All)
        {
            if (member.State == MemberState.Alive && member.Endpoint == _rivalry?.Other.Address)
            {
                return true;
            }
        }

        return false;
    }

    private void Announce()
    {
        if (_announced is null)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.OtherTable) { Reason = _rivalry!.Describe("table") });
        }

        try
        {
            metadata.Change([new MetadataEdit(MetadataKind.System, TableConflict.MetadataKey, _rivalry is null ? default(MetadataValue?) : _rivalry.Encode())]);
            _announced = _rivalry;
        }
        catch (GossipException)
        {
            // The node's metadata is at its limit. The log has the event, and the next check tries again.
        }
    }

    private void Call(in NodeEndpoint address, bool usesConnection)
    {
        var usesDatagram = address.HasSocket && !context.Self.StreamOnly;
        if (usesDatagram)
        {
            var writer = WriteCall(isAnswer: false);
            context.Packets.Send(ref writer, TransmitPath.Datagram, address);
        }

        if (usesConnection || !usesDatagram)
        {
            var writer = WriteCall(isAnswer: false);
            context.Packets.SendFrame(ref writer, address);
        }
    }

    private WireWriter WriteCall(bool isAnswer)
    {
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        TableAnnouncement.Write(ref writer, (int)MessageKind.TableAnnouncement, new TableAnnouncement(DescribeOwnSide(), isAnswer));
        return writer;
    }

    private TableMembers DescribeOwnSide()
    {
        var first = context.Self;
        foreach (var member in context.Table.All)
        {
            if (member.IsPresent && member.Instance.Generation < first.Instance.Generation)
            {
                first = member;
            }
        }

        return new TableMembers(context.Self.Endpoint, Guard.Own!.HasMajority, context.Table.PresentCount, first.Instance.Generation, Guard.Own.Mark.Table);
    }
}
