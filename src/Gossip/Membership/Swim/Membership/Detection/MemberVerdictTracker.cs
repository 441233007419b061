using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>Gives each member its <see cref="MemberVerdict"/>, and keeps the evidence for it. The voters, the cache and silos act on that verdict.</summary>
internal sealed class MemberVerdictTracker(EngineContext context)
{
    public static MemberVerdict Of(MemberState state, bool refuses, bool isUnlisted) => (state, refuses, isUnlisted) switch
    {
        (MemberState.Left, _, _) => MemberVerdict.Ended,
        (not (MemberState.Suspect or MemberState.Dead), _, _) => MemberVerdict.Running,
        (MemberState.Dead, true, true) => MemberVerdict.Ended,
        (MemberState.Dead, false, true) => MemberVerdict.Unlisted,
        (_, true, _) => MemberVerdict.Refusing,
        _ => MemberVerdict.Silent,
    };

    /// <summary>
    /// Whether a closed liveness connection proves that a silent member has ended. The verdict ignores this proof, so it need not be
    /// <see cref="MemberVerdict.Ended"/>.
    /// </summary>
    public static bool IsEndProven(MemberState state, bool isLivenessConnectionClosed) =>
        isLivenessConnectionClosed && (state is MemberState.Suspect or MemberState.Dead);

    /// <summary>
    /// Records the end of a liveness connection, the connection that a silo keeps open while it runs. A transparent proxy could have closed it too, but does
    /// not affect datagrams. The end therefore counts only for a member that has answered datagrams.
    /// </summary>
    public void OnLivenessConnectionClosed(Member member, bool isDirect)
    {
        var hasAnsweredDatagrams = member.Path.LastAnswer != Instant.LongAgo;
        if (hasAnsweredDatagrams && !member.StreamOnly)
        {
            member.WasLivenessConnectionDirect = isDirect;
            RecordLifeline(member, context.Now.Time);
        }
    }

    public void OnLivenessConnectionAnswered(Member member) => RecordLifeline(member, closedAt: null);

    /// <summary>A firewall refuses connections too, so a refusal counts only against a member without a sign of life.</summary>
    public void OnRefused(in NodeEndpoint endpoint, Func<NodeInstance, bool>? isConnected)
    {
        foreach (var member in context.Table.All)
        {
            if (member.Endpoint == endpoint && member.Slot != MemberTable.LocalSlot)
            {
                var lives = LivenessEvidence.Exist(context.Timing, context.Table, member, isConnected?.Invoke(member.Instance) == true, context.Now.Time);
                Record(member, refuses: !lives, member.IsUnlisted);
            }
        }
    }

    /// <summary>A dead member's port has accepted a connection, which has now ended. So no firewall is in the way, and a later refusal counts.</summary>
    public void OnPortWasOpen(in NodeEndpoint endpoint)
    {
        foreach (var member in context.Table.All)
        {
            if (member.State == MemberState.Dead && member.Endpoint == endpoint)
            {
                member.Signs = member.Signs with { DiedConnected = false };
            }
        }
    }

    public void OnHeard(Member member)
    {
        Record(member, refuses: false, member.IsUnlisted);

        // The last packets of an ended process can be read just after the end of its liveness connection.
        if (member.LivenessConnectionClosedAt is { } closedAt && context.Now.Time - closedAt > context.Timing.ProbeTimeout)
        {
            RecordLifeline(member, closedAt: null);
        }
    }

    public void OnList(IReadOnlySet<NodeInstance> unlisted)
    {
        foreach (var member in context.Table.All)
        {
            Record(member, member.Refuses, unlisted.Contains(member.Instance));
        }
    }

    private void RecordLifeline(Member member, Instant? closedAt)
    {
        if (member.LivenessConnectionClosedAt != closedAt)
        {
            member.LivenessConnectionClosedAt = closedAt;
            member.Snapshot = null;
            context.Outbox.ViewChanged = true;
        }
    }

    private void Record(Member member, bool refuses, bool isUnlisted)
    {
        if ((member.Refuses, member.IsUnlisted) == (refuses, isUnlisted))
        {
            return;
        }

        if (refuses != member.Refuses || Of(member.State, refuses, isUnlisted) != Of(member.State, member.Refuses, member.IsUnlisted))
        {
            member.Snapshot = null;
            context.Outbox.ViewChanged = true;
        }

        member.Refuses = refuses;
        member.IsUnlisted = isUnlisted;
    }
}
