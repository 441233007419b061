using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Encodes and decodes the requests to proposers and their answers. Malformed messages are refused as a whole.</summary>
internal sealed class ProposalFormat(ValueFormat values)
{
    public static byte[] Encode(Proposal proposal) => WireEncoding.Encode(proposal, Proposal.Write);

    public static byte[] Encode(ProposalAnswer answer) => WireEncoding.Encode(answer, ProposalAnswer.Write);

    public static bool TryRead(ReadOnlySpan<byte> bytes, out Proposal proposal) => Proposal.TryRead(bytes, out proposal);

    public bool TryRead(ReadOnlySpan<byte> bytes, out ProposalAnswer answer) => ProposalAnswer.TryRead(bytes, values.StatesInMessages, out answer);
}
