using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Applies statements (reports of a member's state) to this node's view (SWIM §4.2). Of two statements about the same member, the one with the higher
/// (generation, incarnation, state) tuple wins. Only the member itself raises its incarnation, which is how it refutes a suspicion.
/// </summary>
internal sealed class MembershipRules(EngineContext context, ProbeSchedule schedule) : IEnginePart
{
    private readonly SuspectList _suspects = new();

    /// <summary>Called when a dead or left member is alive again. That member and this node must then compare their views.</summary>
    public Action<Member>? Revived { get; set; }

    /// <summary>The time when the next suspicion ends.</summary>
    public Instant NextDeadline => _suspects.NextDeadline;

    private MemberTable Table => context.Table;

    private Instant Now => context.Now.Time;

    /// <summary>Whether a statement only repeats that a known member is alive, so that <see cref="Apply"/> would do nothing.</summary>
    public bool IsKnown(in MemberStatement statement, [NotNullWhen(true)] out Member? member)
    {
        member = null;
        return statement.State == MemberState.Alive
            && Table.TryFind(statement.Subject.Id, out member)
            && statement.Subject.Generation == member.Instance.Generation
            && statement.Incarnation <= member.Incarnation
            && member.Slot != MemberTable.LocalSlot;
    }

    /// <summary>Applies a statement that <paramref name="sender"/> sent.</summary>
    public void Apply(in MemberStatement statement, NodeId sender)
    {
        if (statement.IsClient)
        {
            return; // clients are not part of the view
        }

        if (statement.Subject.Id == context.Self.Id)
        {
            ApplyAboutSelf(statement);
        }
        else if (!Table.TryFind(statement.Subject.Id, out var member))
        {
            AddMember(statement);
        }
        else if (statement.Subject.Generation > member.Instance.Generation)
        {
            Replace(member, statement);
        }
        else if (statement.Subject.Generation == member.Instance.Generation)
        {
            ApplyToGeneration(member, statement, sender);
        }
    }

    /// <summary>
    /// Whether a statement reports a member as suspected or dead although this node has newer information. The sender has then missed a refutation, a leave or
    /// a restart. Without a correction from this node, the sender would find out only at the next view exchange.
    /// </summary>
    public bool IsDisproved(in MemberStatement statement, [NotNullWhen(true)] out Member? accused)
    {
        accused = null;
        var isNewAccusation = statement is { State: MemberState.Suspect or MemberState.Dead, History: false };
        if (!isNewAccusation || !Table.TryFind(statement.Subject.Id, out accused))
        {
            return false;
        }

        if (statement.Subject.Generation != accused.Instance.Generation)
        {
            return statement.Subject.Generation < accused.Instance.Generation;
        }

        if (statement.Incarnation != accused.Incarnation)
        {
            return statement.Incarnation < accused.Incarnation;
        }

        return accused.State is MemberState.Leaving or MemberState.Left;
    }

    /// <summary>Marks a dead member as left, because an operator says that it will not come back.</summary>
    public void Forget(Member member)
    {
        member.Traits |= MemberTraits.Forgotten;
        ChangeState(member, MemberState.Left, member.StateSince, "an operator removed it");
        context.Rumours.SpreadMember(member);
    }

    /// <summary>Raises this node's incarnation above <paramref name="incarnation"/>, and spreads the new incarnation.</summary>
    public void Refute(ulong incarnation)
    {
        var self = context.Self;
        if (incarnation >= MemberStatement.MaxIncarnation)
        {
            // Only a forged statement can reach the maximum incarnation. Other nodes would reject a higher one, so ask for a new generation, whose incarnation
            // starts at 0.
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.GenerationOutdated) { Generation = self.Instance.Generation, Endpoint = self.Endpoint });
            return;
        }

        self.Incarnation = Math.Max(self.Incarnation, incarnation) + 1;
        context.Outbox.ViewChanged = true;
        context.Rumours.SpreadMember(self);
    }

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
                member.Suspicion?.ShortenTo(Now + context.Timing.SuspicionAfterRefusal(Table.PresentCount));
                _suspects.ResetDeadline();
            }
        }
        else if (Now - member.StateSince >= context.Timing.SuspicionMax(Table.PresentCount))
        {
            // A leaving member may stop answering before its final announcement arrives, so it gets a grace period. In this branch, the grace period has ended.
            SetDead(member, member.Incarnation, context.Self.Id, Now, "it stopped responding while it was leaving");
        }
    }

    /// <summary>Writes as many of this node's suspicions as fit, for a client.</summary>
    public void WriteSuspicions(ref WireWriter writer)
    {
        for (var i = 0; i < _suspects.Count; i++)
        {
            var end = writer.Position;
            ContactSuspicion.Write(ref writer, (int)MessageKind.ContactSuspicion, new ContactSuspicion(_suspects[i].Instance));
            if (writer.Overflowed)
            {
                writer.Rollback(end);
                return;
            }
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
                SetDead(suspect, suspect.Incarnation, context.Self.Id, Now, "it did not respond in time after it was suspected");
            }
        }
    }

    public void Stop()
    {
        // Running suspicions still end in time.
    }

    private void ApplyAboutSelf(in MemberStatement statement)
    {
        var self = context.Self;
        if (statement.Subject.Generation > self.Instance.Generation)
        {
            // Peers know a later generation of this node. If that generation has this node's address, the clock went back during a restart, so the previous
            // process looks newer. If that generation has another address, a second process is using this identity.
            var kind = statement.Endpoint == self.Endpoint ? EngineEventKind.GenerationOutdated : EngineEventKind.IdentityConflict;
            context.Outbox.Events.Add(new EngineEvent(kind)
            {
                Subject = statement.Subject,
                Endpoint = statement.Endpoint,
                Generation = statement.Subject.Generation,
            });
        }
        else if (statement.Subject.Generation == self.Instance.Generation && NeedsRefutation(statement, self))
        {
            context.Awareness.Worsen();
            Refute(statement.Incarnation);
        }
    }

    private static bool NeedsRefutation(in MemberStatement statement, Member self)
    {
        if (statement.Incarnation != self.Incarnation)
        {
            return statement.Incarnation > self.Incarnation;
        }

        return statement.State != self.State && statement.State != MemberState.Alive;
    }

    private void AddMember(in MemberStatement statement)
    {
        if (statement.AgeSeconds > (ulong)context.Timing.TombstoneRetention.TotalSeconds)
        {
            return;
        }

        if (statement.State is MemberState.Dead or MemberState.Left && Table.IsFull)
        {
            return; // adding it would only evict another dead or left member, which the next view exchange would bring back
        }

        var member = Table.TryAdd(statement.Subject, statement.Endpoint, out var evicted);
        if (evicted is not null)
        {
            context.Rumours.Forget(evicted);
        }

        if (member is null)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.TableFull) { Subject = statement.Subject, Endpoint = statement.Endpoint });
            return;
        }

        ApplyFirst(member, statement, "this node has just discovered it");
    }

    private void Replace(Member member, in MemberStatement statement)
    {
        AddEvidence(member, statement.Subject.Id, EvidenceKind.Replaced);
        StopSuspecting(member);
        if (member.IsPresent)
        {
            ChangeState(member, MemberState.Dead, Now, "a newer process of the same node replaced it");
        }

        member.BeginGeneration(statement.Subject);
        ApplyFirst(member, statement, "it restarted");
    }

    /// <summary>Applies the first statement about a generation of a member. If the statement reports a suspicion, this node suspects the member too.</summary>
    private void ApplyFirst(Member member, in MemberStatement statement, string reason)
    {
        member.Endpoint = statement.Endpoint;
        member.Traits = statement.Traits;
        member.Features = statement.Features;
        member.AnnouncedMetadataVersion = statement.FactsVersion;
        member.Incarnation = statement.Incarnation;
        member.Accuser = statement.Accuser;
        var state = statement.State == MemberState.Suspect ? MemberState.Alive : statement.State;
        var since = Now - TimeSpan.FromSeconds((long)Math.Min(statement.AgeSeconds, (ulong)context.Timing.TombstoneRetention.TotalSeconds));
        var usesReportedAge = member.IsGone || state is MemberState.Dead or MemberState.Left;
        ChangeState(member, state, usesReportedAge ? since : Now, reason);
        if (member.IsPresent)
        {
            schedule.Add(member);
        }

        Forward(member, statement);
        if (statement.State == MemberState.Suspect)
        {
            Suspect(member, statement.Incarnation, statement.Accuser);
        }
    }

    private void ApplyToGeneration(Member member, in MemberStatement statement, NodeId sender)
    {
        switch (statement.State)
        {
            case MemberState.Alive:
                if (statement.Incarnation > member.Incarnation)
                {
                    Revive(member, statement);
                }

                break;
            case MemberState.Suspect:
                if (statement.Incarnation > member.Incarnation && member.State is not (MemberState.Alive or MemberState.Suspect))
                {
                    // Only the member itself raises its incarnation, so a higher value proves that the member has refuted the state that this node knows.
                    Revive(member, statement);
                }

                Suspect(member, statement.Incarnation, statement.Accuser.IsNone ? sender : statement.Accuser);
                break;
            case MemberState.Leaving:
                if (Outranks(statement, member))
                {
                    StopSuspecting(member);
                    member.Incarnation = statement.Incarnation;
                    ChangeState(member, MemberState.Leaving, Now, "it announced that it is leaving");
                    schedule.Add(member);
                    context.Rumours.SpreadMember(member);
                }

                break;
            case MemberState.Dead:
                ApplyDeath(member, statement, sender);
                break;
            case MemberState.Left:
                var isNewlyForgotten = (statement.Traits & ~member.Traits & MemberTraits.Forgotten) != MemberTraits.None;
                if (Outranks(statement, member) || (statement.Incarnation == member.Incarnation && isNewlyForgotten))
                {
                    AddEvidence(member, member.Id, EvidenceKind.LeaveAnnounced);
                    StopSuspecting(member);
                    member.Incarnation = Math.Max(member.Incarnation, statement.Incarnation);
                    member.Traits = statement.Traits;
                    ChangeState(member, MemberState.Left, member.IsGone ? member.StateSince : Now, "it left");
                    context.Rumours.SpreadMember(member);
                }

                break;
        }
    }

    private static bool Outranks(in MemberStatement statement, Member member) =>
        statement.Incarnation > member.Incarnation || (statement.Incarnation == member.Incarnation && statement.State > member.State);

    private void ApplyDeath(Member member, in MemberStatement statement, NodeId sender)
    {
        if (!Outranks(statement, member))
        {
            return;
        }

        if (statement.History && member.IsPresent && !context.Options.IsClient)
        {
            // During a partition, the other side may have declared a live member dead. So if a view exchange reports the death of a present member, merely
            // suspect that member, which gives it time to refute. Clients are the exception: they adopt the reported death, and later adopt any refutation too.
            Suspect(member, statement.Incarnation, sender);
            return;
        }

        var declaredBy = statement.Accuser.IsNone ? sender : statement.Accuser;
        AddEvidence(member, declaredBy, EvidenceKind.DeathAnnounced);
        SetDead(member, statement.Incarnation, declaredBy, Now, "another member declared it dead");
    }

    private void Revive(Member member, in MemberStatement statement)
    {
        var wasGone = member.IsGone;
        if (member.State is not MemberState.Alive)
        {
            AddEvidence(member, member.Id, EvidenceKind.Refuted);
        }

        StopSuspecting(member);
        member.Incarnation = statement.Incarnation;
        member.Endpoint = statement.Endpoint;
        member.Traits = statement.Traits;
        member.Accuser = default;
        member.Refuses = false;
        ChangeState(member, MemberState.Alive, Now, "it reported that it is alive");
        Forward(member, statement);
        if (wasGone)
        {
            schedule.Add(member);
            Revived?.Invoke(member);
        }
    }

    private void Forward(Member member, in MemberStatement statement)
    {
        if (!statement.History || !context.IsNewcomer)
        {
            context.Rumours.SpreadMember(member);
        }
    }

    private void ChangeState(Member member, MemberState state, Instant since, string reason)
    {
        var before = member.State;
        Table.SetState(member, state, since);
        var isSilent = state is MemberState.Suspect or MemberState.Dead;
        member.SilentSince = isSilent ? member.SilentSince ?? context.Now.WallTime - (Now - since) : null;
        context.Outbox.ViewChanged = true;
        if (before != state)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.StateChanged)
            {
                Subject = member.Instance,
                Endpoint = member.Endpoint,
                Before = before,
                After = state,
                Reason = reason,
            });
        }
    }

    private void AddEvidence(Member member, NodeId witness, EvidenceKind kind) =>
        (member.Evidence ??= new EvidenceLog()).Add(Now, witness, kind);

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
        ChangeState(member, MemberState.Suspect, Now, accuser == context.Self.Id ? "it did not respond to probes" : "another member suspects it");
        context.Rumours.SpreadAccusation(member, accuser);
    }

    private void SetDead(Member member, ulong incarnation, NodeId declaredBy, Instant since, string reason)
    {
        StopSuspecting(member);
        member.Incarnation = incarnation;
        member.Accuser = declaredBy;
        member.NextContact = Now + context.Timing.ReconnectMin;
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
