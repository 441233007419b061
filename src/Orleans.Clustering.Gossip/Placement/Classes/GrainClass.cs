namespace Orleans.Clustering.Gossip;

/// <summary>How the grains of a class leave a silo.</summary>
internal enum WayOut
{
    /// <summary>The class is nothing but its stored state, so its grains migrate if that state arrives whole.</summary>
    MigratesAsState,

    /// <summary>The class or the option asks for a migration.</summary>
    MigratesAsAsked,
    Deactivates,
}

/// <summary>What a drain must know of a grain class.</summary>
/// <param name="WayOut">How its grains leave.</param>
/// <param name="WhyDeactivated">The cause, if they are deactivated.</param>
/// <param name="WhyImmovable">The reason for which a drain leaves its grains alone, or null.</param>
/// <param name="RunsCodeAtStart">Whether it has code for its activation, which may call other grains.</param>
/// <param name="MustSave">Whether it has code for its deactivation or disposal, which needs time at a stop.</param>
internal sealed record GrainClass(WayOut WayOut, MoveOutcome.Deactivated? WhyDeactivated, string? WhyImmovable, bool RunsCodeAtStart, bool MustSave)
{
    public bool Migrates => WayOut != WayOut.Deactivates && WhyImmovable is null;
}
