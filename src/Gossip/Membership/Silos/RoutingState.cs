namespace Gossip.Silos;

/// <summary>The order in which members are chosen for a message to any one of them.</summary>
internal enum RoutingPreference
{
    Ready,

    /// <summary>It would answer at once, but an operator wants no new work there.</summary>
    Cordoned,

    /// <summary>Its handlers are closed, so the message would wait.</summary>
    Paused,

    /// <summary>It is suspected, or leaving.</summary>
    Doubtful,

    /// <summary>Its silo is stopping or gone.</summary>
    Ending,
}

/// <summary>What the state of a member's silo means to a sender. The default value is that of a member without a silo.</summary>
internal readonly struct RoutingState(SiloState? state, bool isCordoned)
{
    /// <summary>Also true for an Orleans client that is a member, because its handlers open and close as those of a silo do.</summary>
    public bool IsSilo => state is not null;

    /// <summary>Whether senders wait for the member until Orleans declares it dead, whatever gossip says.</summary>
    public bool Serves => state == SiloState.Serving;

    /// <summary>Whether the sender of a message to a group waits for the member. Otherwise the member still gets a copy.</summary>
    public bool IsAwaited => state is not (SiloState.Starting or SiloState.Stopping or SiloState.Gone);

    /// <summary>Whether a message to a group succeeds although it has not reached the member's handler.</summary>
    public bool IgnoresFailure => state == SiloState.Stopping;

    /// <summary>Whether gossip has declared the silo dead, and only a client's copy of Orleans' membership, which is seconds old, still lists it.</summary>
    public bool IsPresumedDead { get; init; }

    /// <summary>Whether gossip calls the silo dead, while it <see cref="Serves"/> in Orleans' membership.</summary>
    public bool IsSilent { get; init; }

    public bool IsCordoned => isCordoned;

    public bool IsGone => state == SiloState.Gone;

    /// <summary>Gets the preference for a present member with this routing state.</summary>
    public RoutingPreference PreferenceFor(ClusterMember member)
    {
        if (state is SiloState.Stopping or SiloState.Gone)
        {
            return RoutingPreference.Ending;
        }

        if (member.State != MemberState.Alive || member.IsSuspected)
        {
            return RoutingPreference.Doubtful;
        }

        if (SiloMetadata.IsPaused(member))
        {
            return RoutingPreference.Paused;
        }

        return isCordoned ? RoutingPreference.Cordoned : RoutingPreference.Ready;
    }
}
