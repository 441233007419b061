using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>A request to the feature that uses the register on one node, such as for the next page of a list. It bypasses the acceptor.</summary>
[WireKind(40)]
internal sealed record Inquiry([Field(51, IsOptional = true)] ReadOnlyMemory<byte> Body) : AcceptorRequest;

/// <summary>The reply to an <see cref="Inquiry"/>. Not every inquiry has a reply.</summary>
[WireKind(41)]
internal sealed record InquiryReply([Field(51, IsOptional = true)] ReadOnlyMemory<byte> Body) : AcceptorReply;
