using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>The complete value that the voters of a register agree on. Immutable: a change creates a new value that shares the unchanged parts.</summary>
[WireMessage(KeepsUnknown = true)]
internal sealed partial class RegisterValue
{
    /// <summary>The bits of a <see cref="Serial"/> that count revisions: enough for 10 000 revisions a second over 50 years.</summary>
    private const int RevisionBits = 44;

    [Field(1, IsOptional = true)]
    public required HistoryId HistoryId { get; init; }

    /// <summary>The voters that decide on this value.</summary>
    [Field(2)]
    public required Configuration Configuration { get; init; }

    /// <summary>
    /// The voters of the next epoch (the period in which one list of voters applies), or null. Once this is set, the value is sealed: the current epoch allows
    /// no further changes.
    /// </summary>
    [Field(3)]
    public Configuration? NextConfiguration { get; init; }

    /// <summary>Whether this is the last value of its epoch.</summary>
    public bool IsSealed => NextConfiguration is not null;

    [Field(4)]
    public required Position Position { get; init; }

    public required Sessions Sessions { get; init; }

    /// <summary>A positive number that rises with each revision, and from a register to its successor.</summary>
    public long Serial => ((long)HistoryId.Ordinal << RevisionBits) + Position.Revision + 1;

    /// <summary>
    /// The serial up to which results may have been removed with their idle sessions; 0 if none has. A change that was applied at a higher serial still has its
    /// result in <see cref="Sessions"/>, unless its client has stopped waiting.
    /// </summary>
    [Field(7)]
    public long Forgotten { get; init; }

    [Field(6, Schema = "bytes")]
    public required IRegisterState State { get; init; }

    /// <summary>Encoded fields from newer library versions, which are preserved unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    /// <summary>The encoded value. It is created on first use and cached.</summary>
    public ReadOnlyMemory<byte> Encoded
    {
        get
        {
            if (field.IsEmpty)
            {
                field = ValueFormat.Encode(this);
            }

            return field;
        }
    }

    [Field(5)]
    private IEnumerable<KeyValuePair<NodeInstance, Session>> AllSessions { get => Sessions.All; init => Sessions = Sessions.Of(value); }

    /// <summary>
    /// Creates the empty value that every bootstrap node starts with. It stays empty until a majority of the bootstrap nodes creates the register.
    /// </summary>
    public static RegisterValue CreateInitial(Configuration bootstrapList, IRegisterState empty) => new()
    {
        HistoryId = default,
        Configuration = bootstrapList,
        Position = Position.Origin(bootstrapList.Acceptors),
        Sessions = Sessions.None,
        State = empty,
    };

    /// <summary>
    /// Gets the register and epoch to name in messages about this value. During the bootstrap the register has no identity yet, so the identity of the list of
    /// bootstrap nodes is used.
    /// </summary>
    public RegisterId GetRegisterId(Guid bootstrapList) => new(Configuration.Epoch == 0 ? bootstrapList : HistoryId.Incarnation, Configuration.Epoch);

    /// <summary>Applies a batch. Returns null if the batch was created for a different value.</summary>
    public RegisterValue? Apply(Batch batch)
    {
        var evaluation = new BatchEvaluator(this);
        return evaluation.TryReplay(batch) ? evaluation.Value(batch) : null;
    }

    /// <summary>Applies consecutive batches. Returns null if any of them was created for a different value.</summary>
    public RegisterValue? Apply(ImmutableArray<Batch> batches)
    {
        var value = this;
        foreach (var batch in batches)
        {
            value = value.Apply(batch);
            if (value is null)
            {
                return null;
            }
        }

        return value;
    }

    /// <summary>Creates the first value of the next epoch. Call this only on a sealed value that is known to be chosen (accepted by a majority).</summary>
    public RegisterValue OpenNextEpoch()
    {
        var next = NextConfiguration ?? throw new InvalidOperationException("Only a sealed value can be opened in the next epoch.");
        return new RegisterValue
        {
            HistoryId = HistoryId,
            Configuration = next,
            Position = Position.StartOfNextEpoch(next),
            Sessions = Sessions,
            Forgotten = Forgotten,
            State = State,
            Unknown = Unknown,
        };
    }

    /// <summary>Copies the value with another state: a placeholder for a large state, or the large state in place of its placeholder.</summary>
    public RegisterValue WithState(IRegisterState state) => new()
    {
        HistoryId = HistoryId,
        Configuration = Configuration,
        NextConfiguration = NextConfiguration,
        Position = Position,
        Sessions = Sessions,
        Forgotten = Forgotten,
        State = state,
        Unknown = Unknown,
    };

    private static bool TryReadState(ReadOnlySpan<byte> bytes, IRegisterFormat states, out IRegisterState state) => states.TryRead(bytes, out state);

    /// <summary>Writes the state from the bytes that the caller has already encoded to size its buffer.</summary>
    private static void WriteState(ref WireWriter writer, int field, IRegisterState _, ReadOnlyMemory<byte> saved) => writer.Bytes(field, saved.Span);
}
