using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>Encodes and decodes the requests to acceptors and their replies. Malformed messages are refused as a whole.</summary>
internal sealed class AgreementFormat(ValueFormat values)
{
    private const int Overhead = 512;

    public static byte[] Encode(AcceptorRequest request) => WireEncoding.Encode(request, AcceptorRequest.Write, Overhead + request switch
    {
        Accept accept => accept.Delta.SizeHint,
        Query { Questions: { } questions } => questions.SizeHint,
        Inquiry inquiry => inquiry.Body.Length,
        Stage stage => stage.Value.Encoded.Length,
        Install install => install.Value.Encoded.Length,
        _ => 0,
    });

    public static byte[] Encode(AcceptorReply reply) => WireEncoding.Encode(reply, AcceptorReply.Write, Overhead + reply switch
    {
        Promise promise => promise.Delta.SizeHint,
        Report { Delta: { } delta } => delta.SizeHint,
        Report { Findings: { } findings } => findings.SizeHint,
        InquiryReply inquired => inquired.Body.Length,
        RegisterCopy { Value: { } value } => value.Encoded.Length,
        StateChunk chunk => chunk.Bytes.Length,
        _ => 0,
    });

    public bool TryRead(ReadOnlySpan<byte> bytes, out AcceptorRequest request) => AcceptorRequest.TryRead(bytes, values.StatesInMessages, out request);

    public bool TryRead(ReadOnlySpan<byte> bytes, out AcceptorReply reply) => AcceptorReply.TryRead(bytes, values.StatesInMessages, out reply);
}
