using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Operations;

/// <summary>
/// Explains why a member is in its current state. Only members probe each other, so a client has no observations of its own, and asks a member.
/// </summary>
internal sealed class Explanations
{
    /// <summary>The reserved message type number for an explanation request. The payload is the id of the member to explain.</summary>
    public const int ExplainMessageType = 34;

    private const int SinceField = 1;
    private const int DeclaredDeadByField = 2;
    private const int AccuserField = 3;
    private const int EvidenceField = 4;
    private const int TimeField = 1;
    private const int KindField = 2;
    private const int WitnessField = 3;

    /// <summary>
    /// The maximum number of accusers, and of observations, accepted in an answer. It is higher than the number that a member keeps, and bounds the memory
    /// that an untrusted answer can use.
    /// </summary>
    private const int MaxEntries = 64;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly NodeContext _node;
    private readonly MessagingService _messages;

    public Explanations(NodeContext node, MessagingService messages)
    {
        (_node, _messages) = (node, messages);
        messages.Handlers.Add(ExplainMessageType, MessageVerb.Request, HandleRequestAsync);
    }

    public async Task<Explanation?> ExplainAsync(NodeId id, CancellationToken cancellationToken)
    {
        var local = await ExplainLocallyAsync(id, cancellationToken).ConfigureAwait(false);
        return local is null || _node.SpreadsFacts ? local : await AskAsync(local, cancellationToken).ConfigureAwait(false);
    }

    public async Task<bool> HasSignOfLifeAsync(NodeInstance instance, CancellationToken cancellationToken)
    {
        var pump = _node.GetRunningRuntime(nameof(HasSignOfLifeAsync)).Pump;
        return await pump.CallAsync(
            (engine, now) => engine.Table.TryFind(instance.Id, out var member) && member.Instance == instance
                && SignsOfLife.Exist(engine.Options.Timing, engine.Table, member, pump.Links.IsConnected(instance), now.Ticks),
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Explains the state of a member from this node's own observations and the reports of other members.</summary>
    private Task<Explanation?> ExplainLocallyAsync(NodeId id, CancellationToken cancellationToken)
    {
        var pump = _node.GetRunningRuntime(nameof(ExplainAsync)).Pump;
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
        var others = _node.View.Present.Where(member => !member.IsLocal && member.Id != local.Member.Id).Select(static member => member.Id).ToList();
        if (others.Count == 0)
        {
            return local;
        }

        var witness = local.DeclaredDeadBy is { } accuser && others.Contains(accuser) ? accuser : others[0];
        var payload = new byte[NodeId.Size];
        local.Member.Id.Write(payload);
        var (_, answer) = await _messages.SendLibraryRequestAsync(
            witness, ExplainMessageType, MessagePayload.FromBytes(payload), RequestTimeout, cancellationToken).ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled && Read(answer.Reply.Encoded.Span, local) is { } remote ? remote : local;
    }

    /// <summary>Reads an answer from untrusted bytes. Returns null when they are malformed.</summary>
    public static Explanation? Read(ReadOnlySpan<byte> source, Explanation local)
    {
        ulong since = 0;
        NodeId declaredDeadBy = default;
        List<NodeId> accusers = [];
        List<Evidence> evidence = [];
        var reader = new WireReader(source);
        while (reader.Next() && accusers.Count <= MaxEntries && evidence.Count <= MaxEntries)
        {
            switch (reader.Field)
            {
                case SinceField:
                    reader.Read(ref since);
                    break;
                case DeclaredDeadByField:
                    reader.Read(ref declaredDeadBy);
                    break;
                case AccuserField:
                    NodeId accuser = default;
                    reader.Read(ref accuser);
                    accusers.Add(accuser);
                    break;
                case EvidenceField when ReadEvidence(reader.Bytes) is { } item:
                    evidence.Add(item);
                    break;
                case EvidenceField:
                    return null;
            }
        }

        return reader.Malformed || accusers.Count > MaxEntries || evidence.Count > MaxEntries || Time(since) is not { } time
            ? null
            : new Explanation(local.Member, time, [.. evidence], [.. accusers], declaredDeadBy.IsNone ? null : declaredDeadBy);
    }

    public static byte[] Encode(Explanation explanation) => WireEncoding.Encode(explanation, static (ref WireWriter writer, Explanation explanation) =>
    {
        writer.Fixed64(SinceField, (ulong)explanation.Since.UtcTicks);
        if (explanation.DeclaredDeadBy is { } declaredDeadBy)
        {
            writer.Id(DeclaredDeadByField, declaredDeadBy);
        }

        foreach (var accuser in explanation.Accusers)
        {
            writer.Id(AccuserField, accuser);
        }

        foreach (var item in explanation.Evidence)
        {
            var mark = writer.Begin(EvidenceField);
            writer.Fixed64(TimeField, (ulong)item.Time.UtcTicks);
            writer.Number(KindField, (int)item.Kind);
            writer.Id(WitnessField, item.Witness);
            writer.End(mark);
        }
    });

    private async ValueTask<MessagePayload> HandleRequestAsync(MessageContext context, CancellationToken cancellationToken)
    {
        if (context.Payload.Size != NodeId.Size)
        {
            throw new AnswerException(Answer.Refused("the question is malformed"));
        }

        var explanation = await ExplainLocallyAsync(NodeId.Read(context.Payload.Encoded.Span), cancellationToken).ConfigureAwait(false);
        return explanation is null ? throw new AnswerException(Answer.Refused("the member is unknown")) : MessagePayload.FromBytes(Encode(explanation));
    }

    private static Evidence? ReadEvidence(ReadOnlySpan<byte> source)
    {
        ulong ticks = 0;
        var kind = 0;
        NodeId witness = default;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case TimeField:
                    reader.Read(ref ticks);
                    break;
                case KindField:
                    reader.Read(ref kind);
                    break;
                case WitnessField:
                    reader.Read(ref witness);
                    break;
            }
        }

        return reader.Malformed || Time(ticks) is not { } time ? null : new Evidence(time, (EvidenceKind)kind, witness);
    }

    private static DateTimeOffset? Time(ulong ticks) => ticks <= (ulong)DateTimeOffset.MaxValue.Ticks ? new DateTimeOffset((long)ticks, TimeSpan.Zero) : null;
}
