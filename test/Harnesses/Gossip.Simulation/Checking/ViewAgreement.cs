namespace Gossip.Simulation;

/// <summary>Waits until all running nodes agree on the real state, up to a limit.</summary>
internal static class ViewAgreement
{
    public const string Rule = "convergence";

    /// <summary>Runs the world until all nodes agree.</summary>
    /// <param name="world">The world.</param>
    /// <param name="bound">The longest time that it may take.</param>
    /// <param name="contents">Whether to compare tags and metadata, and not only their versions.</param>
    /// <param name="step">The time between two comparisons.</param>
    /// <returns>How long that took.</returns>
    public static TimeSpan Await(SimWorld world, TimeSpan bound, bool contents = false, TimeSpan? step = null)
    {
        var convergence = new Convergence(world);
        var pause = step ?? (world.Setup.Timing.GossipInterval / 2);
        var begun = world.Now;
        while (convergence.Difference(contents) is { } difference)
        {
            if (world.Now - begun > bound.Ticks)
            {
                throw new ViolationException(Rule, $"{difference}; {bound.TotalSeconds:F1} s of calm should have been enough");
            }

            world.RunFor(pause);
        }

        return TimeSpan.FromTicks(world.Now - begun);
    }

    /// <summary>
    /// Runs the world for a time, after which all nodes must agree, or agree again within the bound. A probe of the time of faults can still fail,
    /// and its refutation may reach a node only with the next view exchange.
    /// </summary>
    public static void DemandLasting(SimWorld world, TimeSpan time, TimeSpan bound)
    {
        world.RunFor(time);
        Await(world, bound, contents: true);
    }
}
