using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Sends and answers <see cref="TableCall"/>. A seed that restarts without its data knows no member, and cannot tell that from a first start. So the members
/// call its address for as long as it is away, without backoff, and it listens for a moment before it creates a table. Calls also keep track of another
/// table's members, once one of them has been met.
/// </summary>
internal sealed class TableCalls(EngineContext context, JoinProtocol join, FailureDetector detector, LocalMetadata facts)
{
    /// <summary>In a larger cluster each member calls less often, so that an address gets no more calls than from this many.</summary>
    private const int MaxCallers = 8;

    /// <summary>One call in this many uses a connection too, because datagrams to the address may be blocked.</summary>
    private const int CallsPerConnection = 2;

    /// <summary>The number of unanswered calls after which the other table counts as gone.</summary>
    private const int MaxUnanswered = 10;

    /// <summary>No caller waits for such a join, and other joins without a caller count down from -1.</summary>
    private const long JoinToken = long.MinValue;

    private readonly List<Member> _doubted = [];
    private TableRivalry? _rivalry;
    private TableRivalry? _announced;
    private int _unanswered;
    private long _calls;
    private long _nextCall = long.MaxValue;
    private long _nextRivalCall = long.MaxValue;
    private long _nextJoin = long.MinValue;

    public long NextDeadline => context.Self.State == MemberState.Left ? long.MaxValue : Math.Min(_nextCall, _nextRivalCall);

    private TableGuard Guard => context.Guard;

    private long Now => context.Now.Ticks;

    public void SetTable(OwnTable? table)
    {
        Guard.Own = table;
        _nextCall = table is { Founders.Count: > 0 } ? Math.Min(_nextCall, Now) : _nextCall;
    }

    /// <summary>Calls a member until its probe has ended. Its process may have crashed, and the next one can start before any member suspects it.</summary>
    public void OnConnectionEnded(Member member)
    {
        if (Guard.Own is not null && !_doubted.Contains(member))
        {
            _doubted.Add(member);
            _nextCall = Math.Min(_nextCall, Now + context.Timing.CallInterval.Ticks);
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
            CallFounders();
        }

        if (Now >= _nextRivalCall)
        {
            CheckRival();
        }
    }

    /// <summary>Handles a packet from outside the view, whose table is not foreign.</summary>
    public void OnFamiliar(TableMark mark, TableCall? call, in PacketSource source, Member? sender)
    {
        var from = call?.Side.Address ?? source.Endpoint;
        if (Guard.Own is null && !mark.IsBorrowed && !from.IsNone)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.Called) { Endpoint = from });
        }

        if (call is not null && sender is null && context.Self.State == MemberState.Alive && Now >= _nextJoin)
        {
            _nextJoin = Now + context.Timing.ReconnectMin.Ticks;
            join.Join(from, JoinToken);
        }
    }

    /// <summary>Handles a packet from a node of another table.</summary>
    public void OnForeign(TableMark mark, TableCall? call, in PacketSource source)
    {
        if (Guard.Own is null || mark.IsBorrowed)
        {
            return; // a borrowed mark does not prove that its table still exists
        }

        if (call is not null && (_rivalry is null || call.Side.Address == _rivalry.Other.Address || _unanswered > 1))
        {
            _nextRivalCall = _rivalry is null ? Now : _nextRivalCall;
            (_rivalry, _unanswered) = (new TableRivalry(DescribeOwnSide(), call.Side), 0);
        }

        if (call is not { IsAnswer: true })
        {
            var writer = WriteCall(isAnswer: call is not null);
            context.Packets.Reply(ref writer, source, null);
        }
    }

    private void CallFounders()
    {
        _doubted.RemoveAll(member => !detector.IsBeingProbed(member));
        _nextCall = long.MaxValue;
        var half = context.Timing.CallInterval.Ticks * Math.Max(1, context.Table.PresentCount / MaxCallers) / 2;
        var usesConnection = ++_calls % CallsPerConnection == 0;
        foreach (var address in Guard.Own!.Founders.Union(_doubted.Select(static member => member.Endpoint)))
        {
            _nextCall = Now + half + context.Random.NextTicks(half);
            Call(address, usesConnection);
        }
    }

    private void CheckRival()
    {
        _rivalry = _unanswered++ < MaxUnanswered ? _rivalry : null;
        if (_rivalry is not null)
        {
            Call(_rivalry.Other.Address, usesConnection: true);
        }

        if (_rivalry != _announced)
        {
            Announce();
        }

        _nextRivalCall = (_rivalry ?? _announced) is null ? long.MaxValue : Now + context.Timing.ReconnectMin.Ticks;
    }

    private void Announce()
    {
        if (_announced is null)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.OtherTable) { Reason = _rivalry!.Describe("table") });
        }

        try
        {
            facts.Change([new MetadataEdit(MetadataKind.System, TableRivalry.MetadataKey, _rivalry is null ? default(MetadataValue?) : _rivalry.Encode())]);
            _announced = _rivalry;
        }
        catch (GossipException)
        {
            // The node's metadata leaves no room. The log has the event, and the next check tries again.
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
        writer.Overwrite(PacketHeader.VersionOffset, context.Options.Versions.Min); // the receiver's versions are not known
        TableCall.Write(ref writer, (int)MessageKind.TableCall, new TableCall(DescribeOwnSide(), isAnswer));
        return writer;
    }

    private TableSide DescribeOwnSide()
    {
        var first = context.Self;
        foreach (var member in context.Table.All)
        {
            first = member.IsPresent && member.Instance.Generation < first.Instance.Generation ? member : first;
        }

        return new TableSide(context.Self.Endpoint, Guard.Own!.HasMajority, context.Table.PresentCount, first.Instance.Generation, Guard.Own.Mark.Table);
    }
}
