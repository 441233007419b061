using Gossip.Engine;
using Gossip.Runtime;

namespace Gossip.Node;

/// <content>Handles what the pump reports: new views, the engine's events, and a failure of the pump itself.</content>
internal sealed partial class NodeRuntime
{
    public void OnViewChanged(GossipEngine engine)
    {
        ReportVersion(engine.Version);
        var view = ViewBuilder.Build(engine.Table, ++_viewVersion);
        Views.Publish(view);
        _memberLog.OnViewChanged(view);
        _messaging.OnViewChanged(view);
        _streams.OnViewChanged(view);
        Table?.Agreement.OnViewChanged();
        Coordination?.OnViewChanged(view);
    }

    public void OnEngineEvent(in EngineEvent engineEvent)
    {
        switch (engineEvent.Kind)
        {
            case EngineEventKind.StateChanged:
                ReportState(engineEvent);
                break;
            case EngineEventKind.BroadcastReceived:
                Counters.CountBroadcastReceived();
                _messaging.OnBroadcast(engineEvent.Subject, engineEvent.Payload.Span);
                break;
            case EngineEventKind.JoinSettled:
                if (engineEvent.Status == JoinStatus.Accepted && _introduced.Task.IsCompleted)
                {
                    _introduced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                }

                Joiner.OnSettled(engineEvent);
                break;
            case EngineEventKind.Introduced:
                _introduced.TrySetResult();
                break;
            case EngineEventKind.LeaveSettled:
                _leaveSettled.TrySetResult();
                break;
            case EngineEventKind.GenerationOutdated:
                RaiseGeneration(engineEvent.Generation);
                break;
            case EngineEventKind.IdentityConflict when _warningLimit.TryAcquire():
                GossipLog.IdentityConflict(_logger, Identity.Instance, engineEvent.Endpoint.ToString());
                break;
            case EngineEventKind.NewcomerRefused when _refusalLimit.TryAcquire():
                GossipLog.NewcomerRefused(_logger, engineEvent.Subject, engineEvent.Endpoint.ToString(), engineEvent.Reason);
                break;
            case EngineEventKind.TableFull when _warningLimit.TryAcquire():
                GossipLog.TableFull(_logger, _options.MaxMembers, engineEvent.Subject, engineEvent.Endpoint.ToString());
                break;
            default:
                break;
        }
    }

    public void OnPumpFailed(Exception error)
    {
        PumpFailure = error;
        GossipLog.PumpFailed(_logger, error);
        ReleaseWaiters();
        _onFailed();
    }

    /// <summary>Releases all callers that wait for a join or a leave. The pump has ended, so it will not complete them.</summary>
    private void ReleaseWaiters()
    {
        _leaveSettled.TrySetResult();
        _introduced.TrySetResult();
        Joiner.Stop();
    }

    private void ReportVersion(byte version)
    {
        if (version != Identity.Version)
        {
            Identity.Version = version;
            GossipLog.VersionChanged(_logger, version, Identity.Versions);
        }
    }

    private void ReportState(in EngineEvent change)
    {
        if (change is { Before: MemberState.Joining, After: MemberState.Dead or MemberState.Left })
        {
            return; // the member was already dead or had left when this node first learned of it
        }

        Counters.CountTransition(change.Before, change.After);
        _memberLog.OnStateChanged(change, Views.Current);
    }
}
