namespace Gossip.Messaging;

/// <summary>The return path of one message that this node gave to its own handlers.</summary>
internal sealed class LocalAnswerPath : AnswerPath
{
    private readonly TaskCompletionSource<Answer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<Answer> Task => _answer.Task;

    public override AnswerPath? Outlet => null;

    public override void AddHandled(ulong sequence) => _answer.TrySetResult(new Answer(SendOutcome.Handled));

    public override void Add(MessageMode mode, ulong sequence, in Answer answer) => _answer.TrySetResult(answer);
}
