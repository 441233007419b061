using System.Collections.Immutable;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Wire;

namespace Gossip.Operations;

/// <summary>
/// Explains why a member is in its current state. Only members probe each other, so a client has no observations of its own, and asks a member.
/// </summary>
internal sealed class ExplainRequests(NodeContext node, MessagingService messages)
{
    /// <summary>The reserved message type number for an explanation request. The payload is the id of the member to explain.</summary>
    public const int ExplainMessageType = 34;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    public void Serve() => messages.Handlers.Add(ExplainMessageType, MessageVerb.Request, HandleRequestAsync);

    public async Task<Explanation?> ExplainAsync(NodeId id, CancellationToken cancellationToken)
    {
        var local = await ExplainLocallyAsync(id, cancellationToken).ConfigureAwait(false);
        return local is null || node.SpreadsMetadata ? local : await AskAsync(local, cancellationToken).ConfigureAwait(false);
    }

    public async Task<bool> HasSignOfLifeAsync(NodeInstance instance, CancellationToken cancellationToken)
    {
        var pump = node.GetRunningRuntime(nameof(HasSignOfLifeAsync)).Pump;
        return await pump.CallAsync(
            (engine, now) => engine.Table.TryFind(instance.Id, out var member) && member.Instance == instance
                && LivenessEvidence.Exist(engine.Options.Timing, engine.Table, member, pump.Links.IsConnected(instance), now.Time),
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Explains the state of a member from this node's own observations and the reports of other members.</summary>
    private Task<Explanation?> ExplainLocallyAsync(NodeId id, CancellationToken cancellationToken)
    {
        var pump = node.GetRunningRuntime(nameof(ExplainAsync)).Pump;
        return pump.CallAsync(
            (engine, _) => engine.Table.TryFind(id, out var member)
                ? new Explanation(
                    ViewBuilder.Snapshot(member),
                    pump.Clock.ToWallTime(member.StateSince),
                    [.. (member.Evidence?.ToArray() ?? []).Select(item => new Evidence(pump.Clock.ToWallTime(item.At), item.Kind, item.Witness))],
                    [.. member.Evidence?.Accusers() ?? []],
                    member.State == MemberState.Dead && !member.Accuser.IsNone ? member.Accuser : null)
                : null,
            cancellationToken);
    }

    /// <summary>
    /// Asks a member for a fuller explanation than the client's own. For a dead member, it prefers to ask the member that declared the death, which knows the
    /// most.
    /// </summary>
    /// <returns>The explanation in the answer, or <paramref name="local"/> if there is no valid answer.</returns>
    private async Task<Explanation> AskAsync(Explanation local, CancellationToken cancellationToken)
    {
        var others = node.View.Present.Where(member => !member.IsLocal && member.Id != local.Member.Id).Select(static member => member.Id).ToList();
        if (others.Count == 0)
        {
            return local;
        }

        var witness = local.DeclaredDeadBy is { } accuser && others.Contains(accuser) ? accuser : others[0];
        var (_, answer) = await messages.SendLibraryRequestAsync(
            witness, ExplainMessageType, MessagePayload.FromBytes(local.Member.Id.ToArray()), RequestTimeout, cancellationToken).ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled && Read(answer.Reply.Encoded.Span, local) is { } remote ? remote : local;
    }

    /// <summary>Reads an answer from untrusted bytes. Returns null when they are malformed.</summary>
    public static Explanation? Read(ReadOnlySpan<byte> source, Explanation local) => EncodedExplanation.TryRead(source, out var read)
        ? new Explanation(
            local.Member,
            new DateTimeOffset(read.Since, TimeSpan.Zero),
            [.. read.Evidence.Select(static item => new Evidence(new DateTimeOffset(item.Time, TimeSpan.Zero), item.Kind, item.Witness))],
            read.Accusers,
            read.DeclaredDeadBy.IsNone ? null : read.DeclaredDeadBy)
        : null;

    public static byte[] Encode(Explanation explanation) => WireEncoding.Encode(
        new EncodedExplanation(
            explanation.Since.UtcTicks,
            explanation.DeclaredDeadBy ?? default,
            explanation.Accusers,
            [.. explanation.Evidence.Select(static item => new EncodedEvidence(item.Time.UtcTicks, item.Kind, item.Witness))]),
        EncodedExplanation.Write);

    private async ValueTask<MessagePayload> HandleRequestAsync(MessageContext context, CancellationToken cancellationToken)
    {
        if (context.Payload.Size != NodeId.Size)
        {
            throw new AnswerException(Answer.Refused("the question is malformed"));
        }

        var explanation = await ExplainLocallyAsync(NodeId.Read(context.Payload.Encoded.Span), cancellationToken).ConfigureAwait(false);
        return explanation is null ? throw new AnswerException(Answer.Refused("the member is unknown")) : MessagePayload.FromBytes(Encode(explanation));
    }
}

/// <summary>The wire format of an <see cref="Explanation"/>. Times are UTC ticks.</summary>
[WireMessage(IsDescribed = true)]
internal sealed partial record EncodedExplanation(
    [Field(1, IsFixed = true)] long Since,
    [Field(2, IsOptional = true)] NodeId DeclaredDeadBy,
    [Field(3, MaxCount = EncodedExplanation.MaxEntries)] ImmutableArray<NodeId> Accusers,
    [Field(4, MaxCount = EncodedExplanation.MaxEntries)] ImmutableArray<EncodedEvidence> Evidence)
{
    /// <summary>
    /// The maximum number of accusers, and of observations, accepted in an answer. It is higher than the number that a member keeps, and bounds the memory
    /// that an untrusted answer can use.
    /// </summary>
    public const int MaxEntries = 64;

    private bool IsWellFormed() => Since <= DateTime.MaxValue.Ticks && Evidence.All(static item => item.Time <= DateTime.MaxValue.Ticks);
}

/// <summary>The wire format of an <see cref="Evidence"/>.</summary>
[WireMessage(IsDescribed = true)]
internal sealed partial record EncodedEvidence([Field(1, IsFixed = true)] long Time, [Field(2)] EvidenceKind Kind, [Field(3)] NodeId Witness);
