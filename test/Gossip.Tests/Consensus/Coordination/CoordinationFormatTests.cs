using Gossip.Coordination;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>States and operations (<c>OperationFormat</c>) are read back unchanged, and damaged bytes never throw.</summary>
public sealed class CoordinationFormatTests : CoordinationStateBench
{
    public static TheoryData<int> EachOperation => [.. Enumerable.Range(0, Operations().Count)];

    [Fact]
    public void State_survives_its_encoding()
    {
        Fill();
        var bytes = State.Save();

        Assert.True(new CoordinationFormat(LeaseTime).TryRead(bytes.Span, out var read));
        var copy = (CoordinationState)read;
        Assert.Equal(bytes.ToArray(), copy.Save().ToArray());
        Assert.Equal((State.Locks.Bytes, State.Store.Bytes, State.Store.Log.Bytes), (copy.Locks.Bytes, copy.Store.Bytes, copy.Store.Log.Bytes));
        Assert.Equal(
            State.Locks.Grants.Select(static grant => grant with { HasWaited = false }).ToList(),
            copy.Locks.Grants.Select(static grant => grant with { HasWaited = false }).ToList());
        Assert.Equal(State.Locks.Watching, copy.Locks.Watching);
        foreach (var lease in State.Locks.Leases.Keys)
        {
            (State, copy) = (State.Apply(new CloseLease(lease), out _), copy.Apply(new CloseLease(lease), out _));
            Assert.Equal(State.Save().ToArray(), copy.Save().ToArray());
        }
    }

    [Theory]
    [InlineData]
    [InlineData(5)] // leases
    [InlineData(6)] // locks
    [InlineData(6, 3)] // holders of locks
    [InlineData(6, 4)] // requests that wait
    [InlineData(7)] // entries
    [InlineData(9)] // the change log
    [InlineData(9, 3)] // entries that only the change log has
    public void Fields_of_a_later_version_are_kept(params int[] path)
    {
        Fill();
        var later = LaterVersion.Extend(State.Save().Span, path);

        Assert.True(new CoordinationFormat(LeaseTime).TryRead(later, out var read));
        var saved = ((CoordinationState)read).Apply(new WriteStore([], [new SetEntry("unrelated", PayloadKind.Text, default)]), out _).Save();

        Assert.NotEqual(0, LaterVersion.Count(later, path));
        Assert.Equal(LaterVersion.Count(later, path), LaterVersion.Count(saved.Span, path));
    }

    [Fact]
    public void Operation_with_an_unknown_field_is_refused()
    {
        var bytes = OperationFormat.Encode(new WriteStore([], [new DeleteEntry("a")]));
        byte[] later = [.. bytes, 0xF8, 0x01, 0x01]; // field 31 = 1

        var after = State.Apply(later, out var result);

        Assert.Same(State, after);
        Assert.True(OperationFormat.TryReadResult(result.Span, out var answer));
        Assert.Equal(CoordinationOutcome.Unsupported, answer.Outcome);
    }

    [Fact]
    public void Numbers_without_room_to_rise_are_refused()
    {
        Assert.False(OperationFormat.TryRead(OperationFormat.Encode(new RenewLease(7) { Floor = long.MaxValue }), out _));
        Assert.False(OperationFormat.TryRead(OperationFormat.Encode(new AdvanceTime([], TimeSpan.MaxValue, EndsPause: false)), out _));
    }

    [Fact]
    public void Only_operations_of_coordinators_and_successors_are_internal()
    {
        Assert.True(OperationFormat.IsInternal(OperationFormat.Encode(new RestoreState(State))));
        Assert.All(Operations(), static operation => Assert.Equal(operation is AdvanceTime, OperationFormat.IsInternal(OperationFormat.Encode(operation))));
    }

    [Fact]
    public void Damaged_operations_and_states_are_refused_without_an_exception()
    {
        Fill();
        var random = new Random(1);
        byte[][] samples = [State.Save().ToArray(), OperationFormat.Encode(new RestoreState(State)), .. Operations().Select(OperationFormat.Encode)];
        for (var i = 0; i < 3000; i++)
        {
            var damaged = (byte[])samples[i % samples.Length].Clone();
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            var cut = damaged[..random.Next(damaged.Length + 1)];

            _ = new CoordinationFormat(LeaseTime).TryRead(cut, out _);
            _ = State.Apply(cut, out _);
            _ = OperationFormat.TryReadResult(cut, out _);
            _ = CoordinationEvent.TryRead(cut, out _);
        }
    }

    [Theory]
    [MemberData(nameof(EachOperation))]
    public void Operation_survives_its_encoding(int index)
    {
        var bytes = OperationFormat.Encode(Operations()[index]);

        Assert.True(OperationFormat.TryRead(bytes, out var read));
        Assert.Equal(Operations()[index].GetType(), read.GetType());
        Assert.Equal(bytes, OperationFormat.Encode(read));
    }

    private static List<CoordinationChange> Operations() =>
    [
        new OpenLease(Node(1), LeaseTime, "10.0.0.1:11511", Watches: true) { Floor = 5 },
        new RenewLease(1, ListsAfter: 9),
        new RenewLease(7),
        new CloseLease(7),
        new SetWatching(7, Watches: true),
        new RequestLock(7, 3, "name", new LockSharing(4, IsShared: true), Waits: true),
        new ReleaseLock(7, 3, Node(2).Id),
        new WriteStore(
            [new(StoreConditionKind.Version, "a", 5)],
            [new SetEntry("a", PayloadKind.Json, new byte[] { 1 }, TimeSpan.FromSeconds(1), 9), new DeleteEntry("b"), new AddToEntry("c", -4)]),
        new AdvanceTime([1, 2], TimeSpan.FromMinutes(3), EndsPause: true),
    ];

    private void Fill()
    {
        var (a, b) = (Open(1), Open(2));
        var token = Request(a, 1, "x").Number;
        Request(b, 1, "x");
        Request(b, 2, "y", new LockSharing(3));
        Request(a, 2, "z", new LockSharing(IsShared: true));
        Apply(new SetWatching(b, Watches: true));
        Set("a", "1");
        Set("a", "2");
        Set("gone", "3");
        Write([], new DeleteEntry("gone"), new SetEntry("t", PayloadKind.Bytes, new byte[] { 1, 2 }, LeaseTime, token));
    }
}
