namespace Gossip.Paxos;

/// <summary>The rules of the <see cref="ResendFilter"/> for each kind of request.</summary>
internal static class ResendRules
{
    /// <summary>Whether a request carries data, or its reply may.</summary>
    public static bool IsCostly(AcceptorRequest request) => request switch
    {
        Accept accept => accept.Delta.Full is not null || !accept.Delta.Batches.IsEmpty,
        Prepare => request.Register.Epoch > 0,
        StageRequest or InstallRequest => SizeOf(request) > SlowLinkLimits.SmallBytes,
        Query query => query.WantsDelta,
        RegisterCopyRequest copy => copy.WantsValue,
        _ => request is FetchChunk or Inquiry,
    };

    public static int SizeOf(AcceptorRequest request) => request is Accept accept ? accept.Delta.SizeHint : FullValueAccessor.In(request)?.Encoded.Length ?? 0;

    /// <summary>Whether a request would move the same data as an earlier one.</summary>
    public static bool Repeats(AcceptorRequest request, AcceptorRequest earlier)
    {
        if (request.GetType() != earlier.GetType() || request.Register != earlier.Register || request.To != earlier.To)
        {
            return false;
        }

        return request switch
        {
            StageRequest or InstallRequest => true,
            Accept accept => accept.Tag == earlier.Tag && accept.Delta.Base == ((Accept)earlier).Delta.Base,
            _ => request.Tag == earlier.Tag,
        };
    }

    /// <summary>Whether a reply proves that a request has arrived. A phase uses one tag for several requests, so the kinds must match too.</summary>
    public static bool IsAnsweredBy(AcceptorRequest request, AcceptorReply reply) => request.Tag == reply.Tag && request switch
    {
        Accept => reply is Accepted or Rejected or EpochEndedReply or NoAcceptorReply,
        Prepare => reply is Promise or Rejected or EpochEndedReply or NoAcceptorReply,
        Query => reply is QueryReply or EpochEndedReply or NoAcceptorReply,
        StageRequest => reply is StageReply or EpochEndedReply or NoAcceptorReply,
        InstallRequest => reply is InstallReply or EpochEndedReply,
        RegisterCopyRequest => reply is RegisterCopy,
        FetchChunk => reply is StateChunk,
        _ => reply is InquiryReply,
    };

    /// <summary>
    /// Creates a request without data or effect, whose reply follows that of the given request. A query waits for the disk as votes do. A node whose disk has
    /// failed answers no query, but still sends copies and chunks.
    /// </summary>
    public static AcceptorRequest CreateFence(AcceptorRequest request) => request switch
    {
        FetchChunk => new FetchChunk(Position.None, [], Index: 1),
        RegisterCopyRequest => new RegisterCopyRequest(WantsValue: false),
        _ => new Query(Position.None, WantsDelta: false) { Register = request.Register, To = request.To },
    };
}
