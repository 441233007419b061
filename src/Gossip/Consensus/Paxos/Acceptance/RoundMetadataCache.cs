using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Keeps the <see cref="RoundMetadata"/> of the last round that an acceptor accepted, and adds it to the acceptor's promises.</summary>
internal sealed class RoundMetadataCache
{
    private (RegisterId Register, Ballot Ballot) _round;
    private ReadOnlyMemory<byte> _metadata;
    private Instant _receivedAt;

    /// <summary>Handles a request and the acceptor's reply. Returns the reply to send.</summary>
    public AcceptorReply OnReply(Instant now, AcceptorRequest request, AcceptorReply reply)
    {
        if (request is Accept accept && reply is Accepted && _round != (accept.Register, accept.Ballot))
        {
            _round = (accept.Register, accept.Ballot);
            _metadata = accept.Metadata;
            _receivedAt = now;
        }

        return reply is Promise promise && !_metadata.IsEmpty && _round == (request.Register, promise.Accepted)
            ? promise with { Metadata = new RoundMetadata(_metadata, now - _receivedAt) }
            : reply;
    }
}
