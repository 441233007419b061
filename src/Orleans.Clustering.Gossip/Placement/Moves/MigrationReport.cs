namespace Orleans.Clustering.Gossip;

/// <summary>The progress or the result of a drain, or of <see cref="GossipSilos.MigrateMisplacedGrainsAsync"/>.</summary>
/// <param name="Moved">The number of grains that have migrated. A grain whose transfer has failed counts as deactivated.</param>
/// <param name="Waiting">The number of grains that are still to be tried. It is 0 in a result.</param>
/// <param name="Stayed">The grains that could not leave, by class and reason. It is empty until the end.</param>
public sealed record MigrationReport(int Moved, int Waiting, IReadOnlyList<StayedGrains> Stayed)
{
    /// <summary>The grains that were deactivated in place of a migration, by class and cause.</summary>
    public IReadOnlyList<DeactivatedGrains> Deactivated { get; init; } = [];

    /// <summary>Formats the numbers, and the grains that were deactivated or stayed.</summary>
    /// <returns>The text.</returns>
    public override string ToString()
    {
        var numbers = $"{Moved} moved";
        if (Deactivated.Count > 0)
        {
            numbers += $", {Deactivated.Sum(static row => (long)row.Count)} deactivated";
        }

        if (Waiting > 0)
        {
            numbers += $", {Waiting} waiting";
        }

        return string.Join("; ", [numbers, .. Deactivated, .. Stayed]);
    }
}

/// <summary>Grains of one class that could not leave, for one reason.</summary>
/// <param name="GrainClass">The name of the class.</param>
/// <param name="Count">The number of grains.</param>
/// <param name="Example">The id of one of the grains.</param>
/// <param name="Reason">The reason.</param>
/// <param name="Explanation">The reason in words, which name the example's missing tag.</param>
public sealed record StayedGrains(string GrainClass, int Count, string Example, StayReason Reason, string Explanation)
{
    /// <summary>Formats the class, the number and the reason.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => $"{Count} of {GrainClass} stayed, such as {Example}: {Explanation}";
}

/// <summary>Why a grain stayed on its silo.</summary>
public enum StayReason
{
    /// <summary>No other silo takes the grain: the others are cordoned, lack its class, or its placement strategy refuses them.</summary>
    NoOtherSilo = 0,

    /// <summary>The class is <c>[Immovable]</c>, or a move could lose data or abort a transaction. The explanation says which.</summary>
    Immovable = 1,

    /// <summary>The grain had a running or waiting call at each attempt.</summary>
    Busy = 2,

    /// <summary>No other silo has the tags that the grain requires.</summary>
    MissingTag = 3,
}
