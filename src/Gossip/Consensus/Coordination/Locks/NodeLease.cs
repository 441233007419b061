using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The lease of one generation of a node, that is, of one run of its process. When the lease ends, the node loses all its locks.</summary>
/// <param name="Owner">The node, with its generation.</param>
/// <param name="Duration">How long the lease lasts after each renewal.</param>
/// <param name="Address">The address of the node, used only for display.</param>
[WireMessage(KeepsUnknown = true), KeyField(1, typeof(long), Name = "Number")]
internal sealed partial record NodeLease(
    [Field(2)] NodeInstance Owner, [Field(3)] TimeSpan Duration, [Field(4, MaxBytes = CoordinationLimits.MaxNameBytes)] string Address)
{
    /// <summary>Whether the node is notified when the state of the locks or the store changes.</summary>
    [Field(5)]
    public bool Watches { get; init; }

    /// <summary>
    /// The node's requests, by request number. Each value has the lock's name and the request's key in <see cref="LockState"/>: its fencing token if it holds
    /// the lock, otherwise its queue position. Computed from the locks, so it is not stored.
    /// </summary>
    public ImmutableSortedDictionary<long, (string Lock, long Key)> Requests { get; init; } = ImmutableSortedDictionary<long, (string, long)>.Empty;

    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }
}
