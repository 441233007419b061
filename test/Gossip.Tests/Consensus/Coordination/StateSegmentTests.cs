using Gossip.Coordination;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Coordination;

public sealed class StateSegmentTests
{
    private static readonly CoordinationState Earlier = Write(CoordinationState.Empty, Enumerable.Range(0, 100).Select(i => Set($"k{i}", 10_000))) with
    {
        IsLarge = true,
    };

    private static readonly CoordinationState Later = Write(
        Earlier.Apply(new OpenLease(new NodeInstance(NodeId.Read(new byte[16].Select(_ => (byte)1).ToArray()), 1), TimeSpan.FromSeconds(5), "a"), out _),
        [new DeleteEntry("k3"), Set("k4", 5), Set("new", 7) with { TimeToLive = TimeSpan.FromHours(1) }]);

    [Fact]
    public void Pieces_build_the_state_from_an_empty_an_earlier_or_a_later_one()
    {
        Assert.Equal(Describe(Later), Describe(Build(CoordinationState.Empty, Later.PiecesSince(CoordinationState.Empty))));
        Assert.Equal(Describe(Later), Describe(Build(Earlier, Later.PiecesSince(Earlier))));
        Assert.Equal(Describe(Earlier), Describe(Build(Later, Earlier.PiecesSince(Later))));
    }

    [Fact]
    public void Pieces_are_small_and_follow_the_difference()
    {
        Assert.All(Later.PiecesSince(CoordinationState.Empty), piece => Assert.InRange(piece.Length, 1, 300_000));
        Assert.InRange(Later.PiecesSince(Earlier).Sum(piece => piece.Length), 1, 30_000);
        Assert.Empty(Later.PiecesSince(Later));
    }

    [Fact]
    public void State_is_not_complete_without_one_of_its_pieces()
    {
        var pieces = Later.PiecesSince(CoordinationState.Empty).ToList();

        Assert.Null(Build(CoordinationState.Empty, pieces.Skip(1)));
        Assert.False(Build(CoordinationState.Empty, pieces.SkipLast(1))!.IsLarge);
    }

    [Fact]
    public void Damaged_piece_is_refused_or_applied_but_never_throws()
    {
        var (random, refused) = (new Random(1), 0);
        var state = Write(CoordinationState.Empty, [Set("a", 3), Set("b", 3)]) with { IsLarge = true };
        var pieces = state.PiecesSince(CoordinationState.Empty).ToList();
        for (var i = 0; i < 5000; i++)
        {
            var damaged = pieces.Select(piece => piece.ToArray()).ToList();
            var piece = damaged[random.Next(damaged.Count)];
            piece[random.Next(piece.Length)] = (byte)random.Next(256);
            refused += Build(CoordinationState.Empty, damaged) is null ? 1 : 0;
        }

        Assert.InRange(refused, 500, 4999);
    }

    private static SetEntry Set(string key, int size) => new(key, PayloadKind.Bytes, new byte[size]);

    private static CoordinationState Write(CoordinationState state, IEnumerable<StoreEdit> edits) => state.Apply(new WriteStore([], [.. edits]), out _);

    private static IRegisterState? Build(IRegisterState basis, IEnumerable<byte[]> pieces) =>
        pieces.Aggregate<byte[], IRegisterState?>(basis, (state, piece) => state?.WithPiece(piece));

    private static string Describe(IRegisterState? built) => built is CoordinationState { IsLarge: true } state
        ? $"{Convert.ToBase64String((state with { IsLarge = false }).Save().Span)} {state.Bytes} {state.Store.Log.Bytes} "
            + $"{string.Join(' ', state.Store.Expiring)}"
        : "incomplete";
}
