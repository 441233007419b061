using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>
/// Computes the key of a part after a renaming of the acceptors: 128 bits of SHA-256 over its fields. Among n parts, a collision has a probability
/// below n²/2¹²⁹.
/// </summary>
internal sealed class StateKey(Reductions reductions, ImmutableArray<AcceptorId> acceptors)
{
    private const int WordBytes = 8;
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    /// <summary>
    /// The phases in which a proposer reads a field before it writes the field again. In other phases the field does not distinguish states. Fields
    /// that are not listed always count. <c>_promises</c> and <c>Votes</c> are cleared when their phase starts. <c>_proposed</c> and
    /// <c>_nextBallot</c> are set when a round starts. An idle proposer, and one that opens an epoch, takes a new ballot before it sends. The
    /// promises determine <c>Value</c>. Before that, it and <c>_base</c> only influence how acceptors encode their replies.
    /// </summary>
    private static readonly Dictionary<FieldInfo, ProposerPhase[]> LivePhases = new()
    {
        [Field<PreparePhase>("_promises")] = [ProposerPhase.Preparing],
        [Field<PreparePhase>("_base")] = [],
        [Field<ProposerState>("Votes")] = [ProposerPhase.Preparing, ProposerPhase.Accepting, ProposerPhase.Installing],
        [Field<AcceptPhase>("_proposed")] = [ProposerPhase.Accepting],
        [Field<AcceptPhase>("_nextBallot")] = [ProposerPhase.Accepting],
        [Field<ProposerState>("Ballot")] = [ProposerPhase.Preparing, ProposerPhase.Leading, ProposerPhase.Accepting],
        [Field<ProposerState>("Value")] = [ProposerPhase.Leading, ProposerPhase.Accepting, ProposerPhase.Installing],
    };

    /// <summary>
    /// Fields of a proposer that influence no message and no answer in an exploration. The known coordinator matters only to clients that do not insist.
    /// Sessions and pauses end after times that do not pass here.
    /// </summary>
    private static readonly HashSet<FieldInfo> DeadInProposers =
    [
        .. Existing<BatchBuilder>("_sessions"),
        .. Existing<RivalProposers>("Leader", "Rival", "LeaderSeenAt", "NotBefore", "_backoff"),
    ];

    /// <summary>Tags are only compared, and <see cref="Belonging"/> replaces them.</summary>
    private static readonly HashSet<FieldInfo> Tags = [.. Existing<ProposerState>("Tag", "_lastTag", "Now"), .. Existing<VoterChange>("StageTag")];

    private static readonly HashSet<FieldInfo> Clocks = [.. Existing<ProposerState>("ResendAt", "PhaseBeganAt"), .. Existing<VoterChange>("StageDeadline")];

    private static readonly HashSet<FieldInfo> EncodingHints = [Field<Acceptor>("_history"), .. Existing<AcceptorProgress>("_held", "_history")];
    private static readonly FieldInfo StagedValue = Field<Acceptor>(nameof(Acceptor.Staged));
    private static readonly FieldInfo PromisedBallot = Field<Acceptor>(nameof(Acceptor.PromisedBallot));
    private static readonly FieldInfo ProposerValue = Field<ProposerState>(nameof(ProposerState.Value));
    private static readonly FieldInfo ChosenValue = Field<ProposerState>(nameof(ProposerState.Chosen));

    public required bool HasTimeouts { get; init; }

    /// <summary>Whether the voters can change.</summary>
    public required bool HasEpochs { get; init; }

    /// <summary>Whether the key ignores the promises of acceptors.</summary>
    public bool IgnoresPromises { get; init; }

    public UInt128 Of(int[] renaming, params ReadOnlySpan<object?> items)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var item in items)
        {
            Write(bytes, item, renaming);
        }

        return BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(bytes.WrittenSpan));
    }

    public static FieldInfo[] FieldsOf(Type type) => Fields.GetOrAdd(type, static of =>
    {
        var fields = new List<FieldInfo>();
        for (var level = of; level is not null && level != typeof(object); level = level.BaseType)
        {
            fields.AddRange(level.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly));
        }

        return [.. fields];
    });

    public static FieldInfo FieldOf(Type type, string name) =>
        Array.Find(FieldsOf(type), field => field.Name == name) ?? throw new MissingFieldException(type.Name, name);

    private static FieldInfo Field<T>(string name) => FieldOf(typeof(T), name[0] == '_' ? name : $"<{name}>k__BackingField");

    private static IEnumerable<FieldInfo> Existing<T>(params string[] names) => names.Select(Field<T>);

    private static void Word(ArrayBufferWriter<byte> to, ulong word)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(to.GetSpan(WordBytes), word);
        to.Advance(WordBytes);
    }

    private static void Bytes(ArrayBufferWriter<byte> to, ReadOnlySpan<byte> bytes)
    {
        Word(to, (ulong)bytes.Length);
        to.Write(bytes);
    }

    private bool Counts(FieldInfo field, object owner, Proposer? proposer)
    {
        if (owner is Acceptor)
        {
            // An acceptor never reads its staged value. The history only selects the encoding of a value.
            return !(field == StagedValue && reductions.HasFlag(Reductions.DeadFields))
                && !(EncodingHints.Contains(field) && reductions.HasFlag(Reductions.Encodings))
                && !(field == PromisedBallot && IgnoresPromises);
        }

        if (ProposerFields.IsLink(field)
            || Tags.Contains(field)
            || (reductions.HasFlag(Reductions.DeadFields) && (DeadInProposers.Contains(field) || (!HasTimeouts && Clocks.Contains(field)))))
        {
            return false;
        }

        if (proposer is null || !ProposerFields.Parts.Contains(owner.GetType()))
        {
            return true;
        }

        if (field.FieldType == typeof(AcceptorResponses) || field.FieldType == typeof(AcceptorLagTracker))
        {
            return false; // it only influences the choice of voters, and the proposer never reads it
        }

        if (reductions.HasFlag(Reductions.Encodings) && EncodingHints.Contains(field))
        {
            return false;
        }

        // A proposer reads the last chosen value to inform acceptors of an epoch, or to start a reconfiguration.
        // In the first epoch all acceptors are informed, and only the first proposer starts a reconfiguration.
        return !reductions.HasFlag(Reductions.DeadFields)
            || (field == ProposerValue && !reductions.HasFlag(Reductions.Encodings))
            || (!(field == ChosenValue && proposer.Register.Epoch == 1 && !(HasEpochs && ProposerFields.Self(proposer).Id.LowBits == 1))
                && (!LivePhases.TryGetValue(field, out var phases) || phases.Contains(ProposerFields.Phase(proposer))));
    }

    private void Write(ArrayBufferWriter<byte> to, object? item, int[] renaming, Proposer? proposer = null)
    {
        switch (item)
        {
            case null:
                Word(to, 0);
                return;
            case string text:
                Bytes(to, Encoding.UTF8.GetBytes(text));
                return;
            case SeededRandom or ProposerTiming or Type or Delegate or RegisterBug or ProposerOutbox:
                return; // equal in all states, or empty
            case AcceptorId acceptor:
                var index = acceptors.IndexOf(acceptor);
                Word(to, index < 0 ? acceptor.Node.LowBits : (ulong)renaming[index]);
                return;
            case RegisterValue value:
                Write(to, value.Position, renaming);
                Write(to, value.Configuration, renaming);
                Write(to, value.NextConfiguration, renaming);
                Bytes(to, value.State.Save().Span);
                return;
            case Configuration configuration: // renamings keep the voters of each epoch
                Word(to, (ulong)configuration.Epoch);
                Word(to, (ulong)configuration.Acceptors.Length);
                return;
            case ImmutableArray<AcceptorId> seats: // the voters of the next epoch, which are equal in all states
                Word(to, (ulong)seats.Length);
                return;
            case Batch batch:
                Bytes(to, batch.Encoded.Span);
                return;
            case ReadOnlyMemory<byte> bytes:
                Bytes(to, bytes.Span);
                return;
            case UInt128 wide:
                Word(to, (ulong)(wide >> 64));
                Word(to, (ulong)wide);
                return;
            case Guid guid:
                to.Write(guid.ToByteArray());
                return;
            case IEnumerable items:
                WriteAll(to, items, renaming);
                return;
        }

        var type = item.GetType();
        if (type.IsPrimitive || type.IsEnum)
        {
            Word(to, item is ulong number ? number : unchecked((ulong)Convert.ToInt64(item, System.Globalization.CultureInfo.InvariantCulture)));
            return;
        }

        if (!type.IsValueType)
        {
            Bytes(to, Encoding.UTF8.GetBytes(type.Name));
        }

        foreach (var field in FieldsOf(type))
        {
            if (Counts(field, item, proposer))
            {
                Write(to, field.GetValue(item), renaming, item as Proposer);
            }
        }
    }

    private void WriteAll(ArrayBufferWriter<byte> to, IEnumerable items, int[] renaming)
    {
        // The proposer also reads the first promise, so their order counts.
        var isOrdered = items is Dictionary<AcceptorId, (Ballot, RegisterValue, RoundMetadata?)>
            || !(items is IDictionary || (items.GetType().IsGenericType && items.GetType().GetGenericTypeDefinition() == typeof(HashSet<>)));
        var parts = new List<byte[]>();
        foreach (var element in items)
        {
            var part = new ArrayBufferWriter<byte>();
            Write(part, element, renaming);
            parts.Add(part.WrittenSpan.ToArray());
        }

        if (!isOrdered)
        {
            parts.Sort(static (a, b) => a.AsSpan().SequenceCompareTo(b));
        }

        Word(to, (ulong)parts.Count);
        foreach (var part in parts)
        {
            Bytes(to, part);
        }
    }
}
