using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Names the part of a register's state that a read needs, so that a voter can answer it without sending the value.</summary>
internal interface IReadQuery
{
    /// <summary>Encodes the question, in at most <see cref="ReadQueries.MaxQuestionBytes"/> bytes. A read from the own acceptor needs no encoding.</summary>
    byte[] Encode();
}

/// <summary>Answers the questions of other nodes. Pure (no I/O or clocks).</summary>
internal interface IReadQueryHandler
{
    /// <summary>Answers a question from a value, which may not be chosen yet. Never throws. The answer is empty if the question is not understood.</summary>
    byte[] Answer(Instant now, RegisterValue value, ReadOnlySpan<byte> question);
}

/// <summary>The questions of the reads that share a message.</summary>
[WireMessage]
internal sealed partial record ReadQueries([Field(1, MaxCount = ReadQueries.MaxCount)] ImmutableArray<EncodedItem> Items)
{
    /// <summary>The greatest number of questions. Votes wait while a voter answers them, and this many take a few milliseconds at most.</summary>
    public const int MaxCount = 256;

    /// <summary>The greatest size of a question, which has room for two keys.</summary>
    public const int MaxQuestionBytes = 1536;

    /// <summary>The size of the answers at which further questions are left for the next message. With the largest answer, it still fits in a frame.</summary>
    private const int UsualAnswerBytes = 256 * 1024;

    /// <summary>No questions. The sender wants neither answers nor the value.</summary>
    public static ReadQueries None { get; } = new([]);

    public int SizeHint => EncodedItem.SizeOf(Items);

    /// <summary>Answers the first questions, at least one.</summary>
    public ReadQueryResults Answer(Instant now, IReadQueryHandler answerer, RegisterValue value)
    {
        var answers = ImmutableArray.CreateBuilder<EncodedItem>();
        var bytes = 0;
        while (answers.Count < Items.Length && bytes < UsualAnswerBytes)
        {
            var answer = new EncodedItem(answerer.Answer(now, value, Items[answers.Count].Body.Span));
            answers.Add(answer);
            bytes += answer.Body.Length;
        }

        return new ReadQueryResults(answers.DrainToImmutable(), value.HistoryId.Incarnation, value.Serial, value.State.Height, value.IsSealed);
    }

    private bool IsWellFormed() => Items.All(static item => item.Body.Length <= MaxQuestionBytes);
}

/// <summary>The answers to <see cref="ReadQueries"/>, and what else a reader needs to know of the value that they come from.</summary>
/// <param name="Answers">The answers to the first questions, in their order.</param>
/// <param name="Register">The incarnation of the register.</param>
/// <param name="Serial">The <see cref="RegisterValue.Serial"/> of the value.</param>
/// <param name="Height">The <see cref="IRegisterState.Height"/> of the value.</param>
/// <param name="IsSealed">Whether the value is the last one of its epoch.</param>
[WireMessage]
internal sealed partial record ReadQueryResults(
    [Field(1, MaxCount = ReadQueries.MaxCount)] ImmutableArray<EncodedItem> Answers,
    [Field(2, IsOptional = true)] Guid Register,
    [Field(3, Max = long.MaxValue - 1)] long Serial,
    [Field(4)] long Height,
    [Field(5)] bool IsSealed)
{
    public int SizeHint => EncodedItem.SizeOf(Answers);
}

/// <summary>A question or an answer, which only the feature that uses the register can decode.</summary>
[WireMessage]
internal readonly partial record struct EncodedItem([Field(1)] ReadOnlyMemory<byte> Body)
{
    /// <summary>The most bytes that the keys and lengths of an item take.</summary>
    private const int Overhead = 12;

    public static int SizeOf(ImmutableArray<EncodedItem> items) => items.Sum(static item => item.Body.Length + Overhead);
}
