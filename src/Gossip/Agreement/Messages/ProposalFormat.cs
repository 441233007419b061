using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>Encodes and decodes the requests to proposers and their answers. Malformed messages are refused as a whole.</summary>
internal sealed class ProposalFormat(ValueFormat values)
{
    private const int ChangeField = 1;
    private const int RemainingField = 2;
    private const int TakeOverField = 3;
    private const int KnownField = 4;
    private const int RegisterField = 5;

    /// <summary>Holds <see cref="Proposal.After"/> plus one, because a field with 0 is not written.</summary>
    private const int AfterField = 6;

    private const int SessionField = 1;
    private const int SequenceField = 2;
    private const int VerdictField = 3;
    private const int ResultField = 4;
    private const int LeaderField = 5;
    private const int DeltaField = 6;
    private const int BallotField = 7;
    private const int SerialField = 8;

    private const int Overhead = 256;

    private readonly ValueDeltaFormat _deltas = new(values);

    public static byte[] Encode(Proposal proposal) => WireEncoding.Encode(proposal, Write, Overhead + proposal.Change.Body.Length);

    public static byte[] Encode(ProposalAnswer answer) =>
        WireEncoding.Encode(answer, Write, Overhead + answer.Result.Length + (answer.Delta is { } delta ? ValueDeltaFormat.SizeHint(delta) : 0));

    public static bool TryRead(ReadOnlySpan<byte> bytes, out Proposal proposal)
    {
        Change? change = null;
        ulong remaining = 0, after = 0;
        var takeOver = false;
        var known = Position.None;
        Guid register = default;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case ChangeField:
                    good = ChangeFormat.TryRead(reader.Bytes, out change);
                    break;
                case RemainingField:
                    reader.Read(ref remaining);
                    break;
                case TakeOverField:
                    reader.Read(ref takeOver);
                    break;
                case KnownField:
                    good = AgreementFields.TryReadPosition(reader.Bytes, out known);
                    break;
                case RegisterField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out register);
                    break;
                case AfterField:
                    reader.Read(ref after);
                    break;
            }
        }

        good &= !reader.Malformed && change is not null && remaining <= long.MaxValue && after <= long.MaxValue;
        proposal = good ? new Proposal(change!, new TimeSpan((long)remaining), takeOver, known, register, after == 0 ? null : (long)after - 1) : null!;
        return good;
    }

    public bool TryRead(ReadOnlySpan<byte> bytes, out ProposalAnswer answer)
    {
        NodeInstance session = default, leader = default;
        ulong sequence = 0, verdict = 0, serial = 0;
        ReadOnlySpan<byte> result = default;
        ValueDelta? delta = null;
        var ballot = Ballot.None;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case SessionField:
                    good = AgreementFields.TryReadInstance(reader.Bytes, out session);
                    break;
                case SequenceField:
                    reader.Read(ref sequence);
                    break;
                case VerdictField:
                    reader.Read(ref verdict);
                    break;
                case ResultField:
                    reader.Read(ref result);
                    break;
                case LeaderField:
                    good = AgreementFields.TryReadInstance(reader.Bytes, out leader);
                    break;
                case DeltaField:
                    good = _deltas.TryRead(reader.Bytes, out delta);
                    break;
                case BallotField:
                    good = AgreementFields.TryReadBallot(reader.Bytes, out ballot);
                    break;
                case SerialField:
                    reader.Read(ref serial);
                    break;
            }
        }

        good &= !reader.Malformed && verdict is >= (ulong)Verdict.Decided and <= (ulong)Verdict.Forgotten && serial < long.MaxValue;
        answer = good ? new ProposalAnswer(new ChangeId(session, sequence), (Verdict)verdict, result.ToArray(), leader, delta, ballot, (long)serial) : null!;
        return good;
    }

    private static void Write(ref WireWriter writer, Proposal proposal)
    {
        ChangeFormat.Write(ref writer, ChangeField, proposal.Change);
        writer.Number(RemainingField, (ulong)proposal.Remaining.Ticks);
        writer.Flag(TakeOverField, proposal.TakeOver);
        AgreementFields.Write(ref writer, KnownField, proposal.Known);
        if (proposal.Register != Guid.Empty)
        {
            AgreementFields.Write(ref writer, RegisterField, proposal.Register);
        }

        writer.Number(AfterField, (ulong)(proposal.After + 1 ?? 0));
    }

    private static void Write(ref WireWriter writer, ProposalAnswer answer)
    {
        AgreementFields.Write(ref writer, SessionField, answer.Id.Session);
        writer.Number(SequenceField, answer.Id.Sequence);
        writer.Number(VerdictField, (int)answer.Verdict);
        writer.Bytes(ResultField, answer.Result.Span);
        AgreementFields.Write(ref writer, LeaderField, answer.Leader);
        if (answer.Delta is not null)
        {
            ValueDeltaFormat.Write(ref writer, DeltaField, answer.Delta);
            AgreementFields.Write(ref writer, BallotField, answer.Ballot);
        }

        writer.Number(SerialField, (ulong)answer.Serial);
    }
}
