using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>One of the pieces in which a large <see cref="CoordinationState"/> is sent and stored. The last piece has the rest, and no entries.</summary>
/// <param name="Written">Entries to write.</param>
/// <param name="Removed">The keys of entries to remove.</param>
/// <param name="Rest">All of the state except its entries. Empty in all other pieces.</param>
/// <param name="Bytes">In the last piece, the size of all entries. Another size reveals a missing piece, or pieces applied to the wrong state.</param>
/// <param name="BacklogLimit">In the last piece, that of the state. A node that does not know queues refuses it, and so never miscounts their entries.</param>
[WireMessage(RefusesUnknown = true)]
internal readonly partial record struct StateSegment(
    [Field(1)] ImmutableArray<StoredEntry> Written,
    [Field(2)] ImmutableArray<RemovedEntry> Removed,
    [Field(3, IsOptional = true, Schema = nameof(CoordinationSnapshot))] ReadOnlyMemory<byte> Rest = default,
    [Field(4)] int Bytes = 0,
    [Field(5, Max = CoordinationLimits.MaxBacklogBytes)] int BacklogLimit = 0)
{
    /// <summary>The size at which a piece is complete. Encoding or applying it takes a few milliseconds, so it barely delays voting.</summary>
    private const int UsualBytes = 256 * 1024;

    /// <inheritdoc cref="Paxos.IRegisterState.PiecesSince"/>
    public static IEnumerable<byte[]> Between(CoordinationState basis, CoordinationState state, int pieceBytes = UsualBytes)
    {
        if (ReferenceEquals(basis, state))
        {
            yield break;
        }

        var written = ImmutableArray.CreateBuilder<StoredEntry>();
        var removed = ImmutableArray.CreateBuilder<RemovedEntry>();
        var bytes = 0;
        foreach (var (key, entry) in state.Store.Entries.EditsSince(basis.Store.Entries))
        {
            if (entry is null)
            {
                removed.Add(new RemovedEntry(key));
            }
            else
            {
                written.Add(entry);
            }

            bytes += entry is null ? CoordinationLimits.Overhead + key.Length : StoreEntries.SizeOf(entry);
            if (bytes >= pieceBytes)
            {
                yield return Drain();
            }
        }

        if (bytes > 0)
        {
            yield return Drain();
        }

        var rest = WireEncoding.Encode(state, CoordinationSnapshot.WriteRest);
        yield return WireEncoding.Encode(new StateSegment([], [], rest, state.Store.Bytes, state.BacklogLimit), Write);

        byte[] Drain()
        {
            var piece = WireEncoding.Encode(new StateSegment(written.DrainToImmutable(), removed.DrainToImmutable()), Write);
            bytes = 0;
            return piece;
        }
    }

    /// <inheritdoc cref="Paxos.IRegisterState.WithPiece"/>
    public CoordinationState? ApplyTo(CoordinationState state)
    {
        EntryEdit[] edits = [.. Written.Select(static put => new EntryEdit(put.Key, put)), .. Removed.Select(static gone => new EntryEdit(gone.Key, null))];
        if (state.Store.Load(edits) is not { } store)
        {
            return null;
        }

        if (Rest.IsEmpty)
        {
            return state with { Store = store, IsLarge = false }; // incomplete until the last piece
        }

        if (store.Bytes != Bytes || !CoordinationSnapshot.TryRead(Rest.Span, out var saved))
        {
            return null;
        }

        return saved.Restore(store) is { } whole ? whole with { IsLarge = true, BacklogLimit = BacklogLimit, LocalLeaseTime = state.LocalLeaseTime } : null;
    }
}

/// <summary>An entry that a <see cref="StateSegment"/> removes.</summary>
[WireMessage(RefusesUnknown = true)]
internal readonly partial record struct RemovedEntry([Field(1, MaxBytes = CoordinationLimits.MaxNameBytes)] string Key);
