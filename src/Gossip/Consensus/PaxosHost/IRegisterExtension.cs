using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>Additional logic for a register, such as lock handling, that runs on the same pump as the register's engine.</summary>
internal interface IRegisterExtension
{
    /// <summary>Called after the engine handled a batch, with the register that the node then uses.</summary>
    void OnBatch(HistoryId register);

    /// <summary>Whether to accept this change when another node requests it.</summary>
    bool AcceptsChange(ReadOnlySpan<byte> change);

    /// <summary>Called when an event from the coordinator arrives.</summary>
    void OnEvent(ReadOnlySpan<byte> body);

    /// <summary>Handles the body of an <see cref="Inquiry"/>, which any node can send. Returns the reply, or null for none.</summary>
    byte[]? OnInquiry(PaxosEngine engine, Instant now, NodeInstance from, ReadOnlySpan<byte> body);

    void OnInquiryReply(NodeId from, InquiryReply reply);
}

/// <summary>An event that the coordinator sends to a node that is waiting for it.</summary>
/// <param name="Body">The payload, which only the register's extension interprets.</param>
internal sealed record RegisterEvent(ReadOnlyMemory<byte> Body);
