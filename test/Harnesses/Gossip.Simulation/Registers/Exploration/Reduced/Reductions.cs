namespace Gossip.Simulation.Registers;

/// <summary>
/// The reductions of the exploration, which leave out equivalent states. Each can be turned off. With two proposers of one change each, 532 states
/// remain of 53 689. With one proposer of two changes and a change of the voters, 173 remain of 62 504.
/// </summary>
[Flags]
internal enum Reductions
{
    None = 0,

    /// <summary>States that differ only in the names of the acceptors are equal, because an engine only compares names.</summary>
    Symmetry = 1,

    /// <summary>Fields that are written before they are read again do not distinguish states.</summary>
    DeadFields = 2,

    /// <summary>Messages without any further effect are removed.</summary>
    DeadMessages = 4,

    /// <summary>A proposer reads replies without a visible effect together with the first one that has an effect.</summary>
    Blocks = 8,

    /// <summary>The encoding of a value, as batches or as a whole, does not distinguish states.</summary>
    Encodings = 16,

    /// <summary>Votes for a value are removed when it is chosen, or can no longer be chosen.</summary>
    Votes = 32,

    /// <summary>The height of a promise does not distinguish states when no lower ballot can arrive.</summary>
    Promises = 64,

    /// <summary>Acceptors whose answers no longer matter are equal.</summary>
    Retired = 128,

    /// <summary>
    /// A proposer can learn at any time that an epoch has ended. That allows more than can happen, but old requests for this news need not be stored.
    /// </summary>
    FreeNews = 256,

    /// <summary>A step of a proposer that is independent of the others is taken first, alone.</summary>
    Order = 512,

    All = Symmetry | DeadFields | DeadMessages | Blocks | Encodings | Votes | Promises | Retired | FreeNews | Order,
}
