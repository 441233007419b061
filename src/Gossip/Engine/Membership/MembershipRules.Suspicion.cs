namespace Gossip.Engine;

/// <content>Handles suspicions of members that do not answer. A suspicion ends when the member refutes it or is declared dead.</content>
internal sealed partial class MembershipRules
{
    private readonly SuspectList _suspects = new();

    /// <summary>The time when the next suspicion ends, in engine ticks.</summary>
    public long NextDeadline => _suspects.NextDeadline;

    /// <summary>
    /// Suspects a member that did not answer this node's probes. <paramref name="refused"/> is true when the member's machine refused the connection,
    /// because no process listens there.
    /// </summary>
    public void Accuse(Member member, bool refused)
    {
        if (member.State != MemberState.Leaving)
        {
            Suspect(member, member.Incarnation, context.Self.Id);
            if (refused)
            {
                member.Suspicion?.ShortenTo(Now + context.Timing.SuspicionAfterRefusal(Table.PresentCount).Ticks);
                _suspects.ResetDeadline();
            }
        }
        else if (Now - member.StateSince >= context.Timing.SuspicionMax(Table.PresentCount).Ticks)
        {
            // A leaving member may stop answering before its final announcement arrives, so it gets a grace period. In this branch, the grace period has ended.
            SetDead(member, member.Incarnation, context.Self.Id, Now, "it stopped answering while it was leaving");
        }
    }

    /// <summary>Finds the suspected members that did not refute in time, and declares them dead.</summary>
    public void OnTick()
    {
        if (NextDeadline > Now)
        {
            return;
        }

        for (var i = _suspects.Count - 1; i >= 0; i--)
        {
            var suspect = _suspects[i];
            if (suspect.Suspicion!.Deadline <= Now)
            {
                AddEvidence(suspect, context.Self.Id, EvidenceKind.SuspicionExpired);
                SetDead(suspect, suspect.Incarnation, context.Self.Id, Now, "it did not refute the suspicion in time");
            }
        }
    }

    private void Suspect(Member member, ulong incarnation, NodeId accuser)
    {
        if (incarnation < member.Incarnation || member.State is not (MemberState.Alive or MemberState.Suspect) || context.Options.IsClient)
        {
            return; // the accusation is outdated, or this node is a client, which leaves suspicions to the members
        }

        if (member.Suspicion is { } suspicion && incarnation == member.Incarnation)
        {
            if (suspicion.Confirm(accuser))
            {
                _suspects.ResetDeadline();
                AddEvidence(member, accuser, EvidenceKind.Accused);
                context.Rumours.SpreadAccusation(member, accuser);
            }

            return;
        }

        StopSuspecting(member);
        var present = Table.PresentCount;
        member.Incarnation = incarnation;
        member.Suspicion = new Suspicion(
            accuser,
            Now,
            context.Timing.SuspicionMin(present),
            context.Timing.SuspicionMax(present),
            context.Timing.ConfirmationsNeeded(present));
        _suspects.Add(member);
        AddEvidence(member, accuser, EvidenceKind.Accused);
        ChangeState(member, MemberState.Suspect, Now, accuser == context.Self.Id ? "it did not answer probes" : "another member suspects it");
        context.Rumours.SpreadAccusation(member, accuser);
    }

    private void SetDead(Member member, ulong incarnation, NodeId declaredBy, long since, string reason)
    {
        StopSuspecting(member);
        member.Incarnation = incarnation;
        member.Accuser = declaredBy;
        member.NextContact = Now + context.Timing.ReconnectMin.Ticks;
        ChangeState(member, MemberState.Dead, since, reason);
        context.Rumours.SpreadMember(member);
    }

    private void StopSuspecting(Member member)
    {
        if (member.Suspicion is not null)
        {
            member.Suspicion = null;
            _suspects.Remove(member);
        }
    }
}
