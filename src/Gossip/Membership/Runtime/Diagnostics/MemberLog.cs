using Gossip.Swim;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Logs the changes of members' states. A new member's name can arrive a moment after the member, so the line about it waits for the name.</summary>
internal sealed class MemberLog(ILogger logger)
{
    /// <summary>A restart makes two lines. The limit keeps a member that restarts without ever sending its name from filling the list.</summary>
    private const int MaxWaitingPerMember = 2;

    private readonly List<EngineEvent> _waiting = [];

    public void OnStateChanged(in EngineEvent change, ClusterView view)
    {
        var mayWait = _waiting.Count < MaxWaitingPerMember * view.Members.Length;
        if (!TryWrite(change, mayWait ? view : null))
        {
            _waiting.Add(change);
        }
    }

    public void OnViewChanged(ClusterView view) => _waiting.RemoveAll(change => TryWrite(change, view));

    private bool TryWrite(in EngineEvent change, ClusterView? view)
    {
        if (view?.Find(change.Subject.Id) is { AwaitsMetadata: true, State: MemberState.Alive })
        {
            return false;
        }

        if (change.After is MemberState.Suspect or MemberState.Dead)
        {
            GossipLog.StateWorsened(logger, change.Subject, change.Endpoint.ToString(), change.Before, change.After, change.Reason);
        }
        else
        {
            var address = change.Endpoint.IsNone ? "no address (a client)" : change.Endpoint.ToString();
            GossipLog.StateChanged(logger, change.Subject, address, change.Before, change.After, change.Reason);
        }

        return true;
    }
}
