namespace Orleans.Clustering.Gossip;

/// <summary>What a drain does with the grains of a class.</summary>
/// <param name="WhyDeactivated">The cause, or null if the class asks for a migration.</param>
/// <param name="WhyImmovable">The reason for which a drain leaves its grains alone, or null.</param>
/// <param name="HasActivationCode">See <see cref="GrainClassInspector.HasActivationCode"/>.</param>
internal sealed record GrainClass(MoveOutcome.Deactivated? WhyDeactivated, string? WhyImmovable, bool HasActivationCode)
{
    public bool Migrates => WhyDeactivated is null && WhyImmovable is null;
}
