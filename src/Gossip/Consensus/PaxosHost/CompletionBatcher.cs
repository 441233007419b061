using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>
/// Resumes the callers whose results have arrived, and lets their next calls leave together. Otherwise each of the callers that one round has served would run
/// the pump alone, send its own packet, and begin a round for a single change. Thread-safe.
/// </summary>
/// <param name="threadTime">See <see cref="Runtime.INodeContext.ThreadTime"/>.</param>
/// <param name="runPump">Runs the pump if it has work.</param>
internal sealed class CompletionBatcher(TimeProvider threadTime, Action runPump)
{
    private readonly OrderedWorkQueue _chain = new(threadTime, afterBurst: runPump);

    public void Add(IOrderedWorkItem caller) => _chain.Add(caller);

    /// <summary>Runs the pump for a call that was just queued, unless more callers are about to resume. A caller that blocks does not wait for them.</summary>
    public void AfterCall()
    {
        if (!_chain.HasWaiting || Strand.OfCall is not null)
        {
            runPump();
        }
    }

    /// <summary>Runs the pump before the last caller resumes, because that caller may block.</summary>
    public void BeforeResume()
    {
        if (!_chain.HasWaiting)
        {
            runPump();
        }
    }
}
