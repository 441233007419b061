using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>A part of the <see cref="GossipEngine"/> that has timers.</summary>
internal interface IEnginePart
{
    /// <summary>The time of the next required call to <see cref="OnTick"/>, or <see cref="Instant.Never"/> if nothing is scheduled.</summary>
    Instant NextDeadline { get; }

    void OnTick();

    /// <summary>Ends the work that a leaving node does not need.</summary>
    void Stop();
}
