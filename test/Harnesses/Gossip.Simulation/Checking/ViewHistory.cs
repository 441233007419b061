using System.Runtime.InteropServices;
using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>
/// Checks the changes of views. Generations and incarnations never fall and are never invented. A dead member returns only by its own refutation.
/// Events report each step, and each identity is there once.
/// </summary>
internal sealed class ViewHistory(SimWorld world) : Check(world)
{
    /// <summary>The number of changes with events after which all members are compared. It grows with the view.</summary>
    private const int LongestTrust = 16;

    /// <summary>The number of members from which changes without events are compared in batches, too.</summary>
    private const int ManyMembers = 128;

    public override string Name => "view-history";

    public override void OnChange(SimNode observer)
    {
        while (observer.LastView.Count < observer.Engine!.Table.SlotCount)
        {
            observer.LastView.Add(default);
        }

        // Comparing the whole view after each change took a tenth of the time of a large world. So changes with events are
        // compared in batches, and changes without an event at once.
        var members = observer.LastView.Count;
        if ((FollowEvents(observer) || members >= ManyMembers) && ++observer.Trusted < Math.Max(LongestTrust, members / 4))
        {
            Look(observer, MemberTable.LocalSlot);
            return;
        }

        observer.Trusted = 0;
        LookAtAll(observer);
    }

    private void LookAtAll(SimNode observer)
    {
        var table = observer.Engine!.Table;
        var known = 0;
        for (var slot = 0; slot < table.SlotCount; slot++)
        {
            known += Look(observer, slot) ? 1 : 0;
        }

        if (known != table.Count)
        {
            throw Violation(observer, $"has {known} members in slots, and {table.Count} by identity");
        }
    }

    /// <summary>Follows a member. Returns false if the slot is empty.</summary>
    private bool Look(SimNode observer, int slot)
    {
        ref var entry = ref CollectionsMarshal.AsSpan(observer.LastView)[slot];
        if (observer.Engine!.Table[slot] is not { } member)
        {
            entry = default;
            return false;
        }

        if (entry.Member != member)
        {
            Meet(observer, ref entry, member);
        }

        if (entry.Generation != member.Instance.Generation || entry.Incarnation != member.Incarnation || entry.State != member.State)
        {
            Follow(observer, ref entry, member);
        }

        return true;
    }

    /// <summary>Checks that each event starts with the state in which the previous one ended. Returns false if there is no event.</summary>
    private bool FollowEvents(SimNode observer)
    {
        var any = false;
        var events = observer.Outbox.Events;
        for (var i = 0; i < events.Count; i++)
        {
            var happened = events[i];
            if (happened.Kind != EngineEventKind.StateChanged
                || happened.Subject.Id == observer.Id
                || !observer.Engine!.Table.TryFind(happened.Subject.Id, out var member))
            {
                continue;
            }

            ref var entry = ref CollectionsMarshal.AsSpan(observer.LastView)[member.Slot];
            if (entry.Member != member)
            {
                Meet(observer, ref entry, member);
            }

            if (happened.Before != entry.Told)
            {
                throw Violation(
                    observer,
                    $"tells that node {entry.Subject!.Index} went from {happened.Before} to {happened.After}, but told {entry.Told} before");
            }

            Count(entry.Subject!, happened);
            entry.Told = happened.After;
            any = true;
        }

        for (var i = 0; any && i < events.Count; i++)
        {
            // Only after all events, because several may lead to the present state.
            if (events[i].Kind == EngineEventKind.StateChanged && observer.Engine!.Table.TryFind(events[i].Subject.Id, out var member))
            {
                Look(observer, member.Slot);
            }
        }

        return any;
    }

    private void Meet(SimNode observer, ref ViewEntry entry, Member member)
    {
        if (!observer.Engine!.Table.TryFind(member.Id, out var found) || found != member)
        {
            throw Violation(observer, $"has {member.Instance} in a slot, but does not find it by its identity");
        }

        entry = new ViewEntry
        {
            Member = member,
            Subject = World.Find(member.Id) ?? throw Violation(observer, $"knows {member.Instance}, but no node has this identity"),
        };
        if (entry.Subject.Cluster != observer.Cluster)
        {
            throw Violation(observer, $"knows node {entry.Subject.Index}, which is of another cluster");
        }
    }

    private void Follow(SimNode observer, ref ViewEntry entry, Member member)
    {
        var subject = entry.Subject!;
        var generation = member.Instance.Generation;
        if (generation < entry.Generation)
        {
            throw Violation(observer, $"lets the generation of node {subject.Index} fall from {entry.Generation:x} to {generation:x}");
        }

        if (generation == entry.Generation)
        {
            if (member.Incarnation < entry.Incarnation)
            {
                throw Violation(observer, $"lets the incarnation of node {subject.Index} fall from {entry.Incarnation} to {member.Incarnation}");
            }

            if (entry.State is MemberState.Dead or MemberState.Left && !member.IsGone && member.Incarnation == entry.Incarnation)
            {
                throw Violation(observer, $"takes node {subject.Index} from {entry.State} to {member.State} without a word of its own");
            }
        }

        DemandTrue(observer, subject, member);
        if (subject == observer)
        {
            if (member.Incarnation > entry.Incarnation && member.State == MemberState.Alive)
            {
                World.Counts.Count(Fault.Refutation);
            }
        }
        else if (entry.Told != member.State)
        {
            throw Violation(observer, $"holds node {subject.Index} {member.State}, but told {entry.Told}");
        }

        entry.Generation = generation;
        entry.Incarnation = member.Incarnation;
        entry.State = member.State;
    }

    /// <summary>Checks that only the member itself raises its generation and its incarnation.</summary>
    private void DemandTrue(SimNode observer, SimNode subject, Member member)
    {
        ulong highest;
        if (subject.Generation == member.Instance.Generation)
        {
            highest = subject.Self.Incarnation;
        }
        else if (!subject.PastLives.TryGetValue(member.Instance.Generation, out highest))
        {
            throw Violation(observer, $"believes in generation {member.Instance.Generation:x} of node {subject.Index}, which never was");
        }

        if (member.Incarnation > highest)
        {
            throw Violation(observer, $"believes in incarnation {member.Incarnation} of node {subject.Index}, which never spoke above {highest}");
        }
    }

    private void Count(SimNode subject, in EngineEvent happened)
    {
        switch (happened.After)
        {
            case MemberState.Suspect:
                World.Counts.Count(Fault.Suspicion);
                break;
            case MemberState.Dead:
                World.Counts.Count(Fault.Death);
                if (subject.IsUp && subject.Generation == happened.Subject.Generation)
                {
                    World.Counts.Count(Fault.FalseDeath);
                }

                break;
            case MemberState.Alive when happened.Before == MemberState.Dead:
                World.Counts.Count(Fault.Revival);
                break;
        }
    }
}
