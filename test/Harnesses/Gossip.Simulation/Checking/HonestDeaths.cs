using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>
/// Checks declarations of death. Members that left are never declared dead, and running ones only if the scenario gives a reason. If some members are
/// sick, no healthy one declares a healthy one dead (FP and FP- in Lifeguard §V).
/// </summary>
internal sealed class HonestDeaths(SimWorld world) : Check(world)
{
    public override string Name => "honest-deaths";

    public override void OnEvent(SimNode observer, in EngineEvent happened)
    {
        if (happened.Kind != EngineEventKind.StateChanged
            || happened.After != MemberState.Dead
            || World.Find(happened.Subject.Id) is not { } subject
            || subject.Generation != happened.Subject.Generation)
        {
            return;
        }

        if (!subject.IsSick && subject.IsRunning)
        {
            OnHealthyDeath(observer, subject);
        }

        if (!World.FalseDeathsForbidden)
        {
            return;
        }

        if (subject.IsLeaving)
        {
            throw Violation(observer, $"calls node {subject.Index} dead, which has left ({happened.Reason})");
        }

        if (subject.IsRunning)
        {
            throw Violation(observer, $"calls node {subject.Index} dead, whose process runs ({happened.Reason})");
        }
    }

    private void OnHealthyDeath(SimNode observer, SimNode subject)
    {
        World.Counts.Count(Fault.HealthyDeath);
        if (observer.IsSick)
        {
            return;
        }

        World.Counts.Count(Fault.HealthyDeathAtHealthy);
        if (!observer.Engine!.Table.TryFind(subject.Id, out var member) || member.Accuser != observer.Id)
        {
            return; // another member declared it
        }

        World.Counts.Count(Fault.FalseVerdict);
        if (World.FalseVerdictsForbidden)
        {
            throw Violation(observer, $"declares node {subject.Index} dead; both are healthy");
        }
    }
}
