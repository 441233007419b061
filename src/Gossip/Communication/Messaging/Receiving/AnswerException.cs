namespace Gossip.Messaging;

/// <summary>
/// Thrown by the library's own handlers to send a specific outcome, such as a refusal, to the sender. Other exceptions are reported as a failure of the
/// handler.
/// </summary>
internal sealed class AnswerException(Answer answer) : Exception(answer.Error)
{
    public Answer Answer { get; } = answer;
}
