using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Encodes and decodes the requests to acceptors and their replies. Malformed messages are refused as a whole.</summary>
internal sealed class PaxosFormat(ValueFormat values)
{
    public static byte[] Encode(AcceptorRequest request) => WireEncoding.Encode(request, AcceptorRequest.Write);

    public static byte[] Encode(AcceptorReply reply) => WireEncoding.Encode(reply, AcceptorReply.Write);

    public bool TryRead(ReadOnlySpan<byte> bytes, out AcceptorRequest request) => AcceptorRequest.TryRead(bytes, values.StatesInMessages, out request);

    public bool TryRead(ReadOnlySpan<byte> bytes, out AcceptorReply reply) => AcceptorReply.TryRead(bytes, values.StatesInMessages, out reply);
}
