namespace Tour;

/// <summary>Time limits.</summary>
internal static class Pace
{
    /// <summary>How long to wait for a condition: several times what a busy machine needs.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The time limit for the whole tour.</summary>
    public static readonly TimeSpan WholeTour = TimeSpan.FromMinutes(5);
}
