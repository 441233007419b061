namespace Quorum.Tour;

/// <summary>Time limits.</summary>
internal static class Pace
{
    /// <summary>How long to wait for a condition: several times what a busy machine needs.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>The timeout of a call to the table. It is shorter than the default, because one step has to wait for it to expire.</summary>
    public static readonly TimeSpan TableTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The time limit for the whole program.</summary>
    public static readonly TimeSpan Whole = TimeSpan.FromSeconds(36);
}
