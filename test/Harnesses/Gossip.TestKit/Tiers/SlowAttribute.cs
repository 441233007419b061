using Xunit.v3;

namespace Gossip.Tests;

/// <summary>
/// Marks a repeatable test that computes for more than half a second, such as a simulation with many seeds or a run of the compiler. The default tier
/// leaves it out, and <c>.ci/run</c> runs it for each change.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Slow")];
}
