using Gossip.Primitives;

namespace Gossip.Engine;

/// <summary>Another running process with this node's id, as its join request or reply describes it.</summary>
/// <param name="Endpoint">Its address.</param>
/// <param name="Store">Its <see cref="IdentityClaim.Store"/>.</param>
/// <param name="Precedence">Its <see cref="IdentityClaim.Precedence"/>.</param>
internal readonly record struct Twin(NodeEndpoint Endpoint, Guid Store, ulong Precedence);

/// <summary>
/// Decides which of two processes with one node id may run. An open claim is lost to a twin whose claim is closed, or is open with a higher
/// precedence. Both twins see the same two numbers, so they cannot both lose. Pure. It outlasts the node's generations.
/// </summary>
internal sealed class IdentityClaim
{
    /// <summary>The bits of a precedence that only break a tie.</summary>
    private const int RandomBits = 56;

    /// <summary>The id of the table's store in the node's data directory, or empty.</summary>
    public Guid Store { get; private set; }

    /// <summary>Zero for a process that does not give way: one that has taken part in a cluster, that cannot vote, or whose version knows no claims.</summary>
    public ulong Precedence { get; private set; }

    public bool IsOpen => Precedence != 0;

    public Twin? LostTo { get; private set; }

    /// <param name="store">See <see cref="Store"/>.</param>
    /// <param name="rank">The higher rank wins.</param>
    /// <param name="random">Decides between equal ranks.</param>
    public void Open(Guid store, byte rank, ulong random)
    {
        Store = store;
        Precedence = ((ulong)rank << RandomBits) | (random >> (64 - RandomBits)) | 1;
    }

    /// <summary>Returns whether this meeting has lost the claim.</summary>
    public bool OnTwin(Twin twin)
    {
        if (!IsOpen || LostTo is not null)
        {
            return false;
        }

        var isOutranked = twin.Precedence == 0 || twin.Precedence > Precedence;
        if (isOutranked)
        {
            LostTo = twin;
        }

        return isOutranked;
    }

    /// <summary>Forgets a loss, because the twin may have stopped since.</summary>
    public void Reopen() => LostTo = null;

    /// <summary>Keeps the id for good, unless it is lost.</summary>
    public void Close()
    {
        if (LostTo is null)
        {
            Precedence = 0;
        }
    }
}
