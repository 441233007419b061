using Gossip.Transport;

namespace Gossip.Silos;

internal enum LivenessStep
{
    Wait,
    Ask,
    Drop,
}

/// <summary>
/// The state of a connection that exists only to be closed by the operating system of another silo, when that silo's process ends. It begins with a question.
/// Pure. See "Proof of an end" in docs/internals/silos.md.
/// </summary>
internal sealed class LivenessConnection(TimeSpan openedAt)
{
    /// <summary>The time between two questions. They keep NAT and firewalls from forgetting the connection.</summary>
    private static readonly TimeSpan QuestionInterval = TimeSpan.FromSeconds(30);

    /// <summary>How long an answer may take. It is also the shortest time between two dials.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long an answer counts. Later, a firewall could answer a keep-alive with a reset, and after <see cref="TransportOptions.IdleTimeout"/> a running silo
    /// closes the line.
    /// </summary>
    private static readonly TimeSpan AnswerLifetime = TimeSpan.FromSeconds(KeepAlive.IdleSeconds - 10);

    /// <summary>How long TCP may still acknowledge an answer (RFC 1122 §4.2.3.2, doubled). A firewall can reply to that segment with a reset.</summary>
    private static readonly TimeSpan AcknowledgementTime = TimeSpan.FromSeconds(1);

    private State _state = State.Asking;
    private FarEnd _farEnd = FarEnd.Unknown;
    private TimeSpan _askedAt = openedAt;
    private TimeSpan _answeredAt;

    private enum State
    {
        Asking,
        Quiet,
        Ended,
    }

    /// <summary>What holds the other socket of the connection.</summary>
    private enum FarEnd
    {
        /// <summary>No answer has come, or a proxy may be in between.</summary>
        Unknown,
        SiloThatCloses,
        SiloThatResets,
    }

    /// <summary>
    /// Whether a close can come only from the silo's own operating system. The silo has seen the segment mark, which rules out a proxy, and its system closes
    /// connections at exit instead of resetting them.
    /// </summary>
    public bool IsDirect { get; private set; }

    /// <param name="now">The time.</param>
    /// <param name="isWanted">Whether the silo may be asked. A paused silo may not, because unread bytes turn the close at its end into a reset.</param>
    public LivenessStep OnTick(TimeSpan now, bool isWanted)
    {
        var age = now - _askedAt;
        if (age >= (_state == State.Quiet ? AnswerLifetime : AnswerTimeout))
        {
            return LivenessStep.Drop;
        }

        if (!isWanted || age < QuestionInterval)
        {
            return LivenessStep.Wait;
        }

        _state = State.Asking;
        _askedAt = now;
        return LivenessStep.Ask;
    }

    public void OnAnswer(TimeSpan now, LivenessMessage answer, int localPort)
    {
        _state = State.Quiet;
        _answeredAt = now;

        // A proxy opens a connection of its own, from another port.
        if (answer.SeenPort == localPort)
        {
            _farEnd = answer.ResetsAtExit ? FarEnd.SiloThatResets : FarEnd.SiloThatCloses;
            IsDirect = answer.SeesMark && !answer.ResetsAtExit;
        }
    }

    /// <summary>Takes the end of the connection. Returns whether the system of the other silo has caused it.</summary>
    public bool OnEnded(TimeSpan now, RemoteCloseKind ending)
    {
        // A firewall can answer a question with a reset. If the writer takes that error, the reader sees a close.
        var wasQuiet = _state == State.Quiet;
        _state = State.Ended;
        if (!wasQuiet || now - _askedAt >= AnswerLifetime)
        {
            return false;
        }

        return (_farEnd, ending) switch
        {
            (FarEnd.Unknown, _) => false,
            (_, RemoteCloseKind.Closed) => true,
            (FarEnd.SiloThatResets, RemoteCloseKind.Reset) => now - _answeredAt >= AcknowledgementTime,
            _ => false,
        };
    }
}
