using System.Diagnostics.CodeAnalysis;

namespace Gossip.Swim;

/// <summary>What a node announces of its release, with a bit for each. Unknown bits are kept and passed on.</summary>
[Flags]
[SuppressMessage("Design", "MA0062", Justification = "The bits of 0.14 come only together.")]
internal enum NodeFeatures : ulong
{
    None = 0,

    /// <summary>The thirteen bits of release 0.14. Its nodes refuse a peer that lacks one of the lower twelve, and know a client's ping by any bit.</summary>
    Release014 = 0x1FFF,

    Release015 = 0x2000,

    /// <summary>What every peer must announce.</summary>
    Required = Release014,

    /// <summary>What this release announces.</summary>
    All = Required | Release015,
}
