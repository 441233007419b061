using FsCheck;
using Gossip.Tests.Hostile;

namespace Gossip.Tests;

/// <summary>Checks properties with the inputs of <see cref="Fuzz.Seed"/>. FsCheck itself would draw other ones in each run.</summary>
internal static class SeededProperties
{
    public static void CheckSeeded(this Property property, int runs = 100) =>
        property.Check(Config.QuickThrowOnFailure.WithMaxTest(runs).WithReplay((ulong)Fuzz.Seed, gamma: 0x9E3779B97F4A7C15));
}
