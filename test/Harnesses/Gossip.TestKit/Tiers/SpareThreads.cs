namespace Gossip.Tests;

/// <summary>
/// Simulations and compilations occupy threads of the pool for seconds, and the pool adds only about two threads a second. Without spare threads, the nodes
/// of other tests would miss their timeouts meanwhile. Each test project has this as its fixture.
/// </summary>
internal sealed class SpareThreads
{
    private const int PerProcessor = 8;

    public SpareThreads() => Reserve();

    public static void Reserve() => ThreadPool.SetMinThreads(PerProcessor * Environment.ProcessorCount, Environment.ProcessorCount);
}
