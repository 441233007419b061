using System.Runtime.CompilerServices;

namespace Gossip.Tests;

/// <summary>
/// Simulations and compilations occupy threads of the pool for seconds, and the pool adds only about two threads a second. Without spare threads, the nodes
/// of other tests would miss their timeouts meanwhile.
/// </summary>
internal static class SpareThreads
{
    private const int PerProcessor = 8;

    [ModuleInitializer]
    internal static void Reserve() => ThreadPool.SetMinThreads(PerProcessor * Environment.ProcessorCount, Environment.ProcessorCount);
}
