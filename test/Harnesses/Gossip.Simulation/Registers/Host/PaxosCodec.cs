using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>Reads the messages and records of simulated hosts. Nothing damages them, so one that cannot be read is a violation.</summary>
internal sealed class PaxosCodec
{
    public const string Rule = "codec";

    private readonly PaxosFormat _messages;
    private readonly ProposalFormat _proposals;

    public PaxosCodec(IRegisterFormat states)
    {
        var values = new ValueFormat(states);
        _messages = new PaxosFormat(values);
        _proposals = new ProposalFormat(values);
        Records = new RecordFormat(values);
    }

    public RecordFormat Records { get; }

    public static Proposal ReadProposal(byte[] bytes, NodeInstance from)
    {
        if (!ProposalFormat.TryRead(bytes, out Proposal proposal))
        {
            throw Unreadable("a proposal", bytes);
        }

        return proposal.Change.Id.Session == from ? proposal : throw new ViolationException(Rule, $"{proposal.Change.Id} came from {from}");
    }

    public AcceptorRequest ReadRequest(byte[] bytes) =>
        _messages.TryRead(bytes, out AcceptorRequest request) ? CheckSize(request) : throw Unreadable("a request", bytes);

    public AcceptorReply ReadReply(byte[] bytes) => _messages.TryRead(bytes, out AcceptorReply reply) ? CheckSize(reply) : throw Unreadable("a reply", bytes);

    public ProposalAnswer ReadAnswer(byte[] bytes) =>
        _proposals.TryRead(bytes, out ProposalAnswer answer) ? CheckSize(answer) : throw Unreadable("an answer", bytes);

    public AcceptorRecord ReadRecord(byte[] bytes) => Records.TryRead(bytes, out var record) ? record : throw Unreadable("a record", bytes);

    private static T CheckSize<T>(T message)
        where T : class
    {
        if (FullValueAccessor.In(message) is { State.IsLarge: true })
        {
            throw new ViolationException(Rule, $"a large state travelled whole in a {message.GetType().Name}");
        }

        return message;
    }

    private static ViolationException Unreadable(string what, byte[] bytes) => new(Rule, $"{what} of {bytes.Length} bytes cannot be read");
}
