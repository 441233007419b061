using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>Answers the reads of other nodes from the state that an injected bug chooses.</summary>
internal sealed class BugAnswerer(CoordinationBug bug) : IReadQueryHandler
{
    private readonly ReadHandler _inner = new();
    private RegisterValue? _previous;

    public byte[] Answer(Instant now, RegisterValue value, ReadOnlySpan<byte> question)
    {
        (var source, _previous) = (bug.AnswersFrom(value, _previous ?? value), value);
        return _inner.Answer(now, source.WithState(bug.StateOf(source.State)!), question);
    }
}

/// <summary>A voter reports the position of its value, but answers from the value before it.</summary>
internal sealed class StaleAnswer : CoordinationBug
{
    public override RegisterValue AnswersFrom(RegisterValue reported, RegisterValue previous) =>
        previous.Position.Revision + 1 == reported.Position.Revision ? previous : reported;
}
