using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>A message to the owner of the register on one node, such as the request for the next page of a list. No acceptor sees it.</summary>
[WireKind(40)]
internal sealed record Inquiry([Field(51, IsOptional = true)] ReadOnlyMemory<byte> Body) : AcceptorRequest;

/// <summary>The reply to an <see cref="Inquiry"/> that has one.</summary>
[WireKind(41)]
internal sealed record InquiryReply([Field(51, IsOptional = true)] ReadOnlyMemory<byte> Body) : AcceptorReply;
