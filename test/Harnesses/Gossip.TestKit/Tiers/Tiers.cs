using Xunit.v3;

namespace Xunit; // which every test imports

/// <summary>
/// Marks tests that depend on real sockets, clocks, threads or processes: a class, or one method of a class that is <see cref="VirtualAttribute"/>. The
/// default test run leaves them out. <c>TierTests</c> enforces the mark.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class RealAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Real")];
}

/// <summary>
/// Marks one of the few real tests that the default run includes. It shows the main job of a package, waits for conditions, and asserts no time.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SmokeAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Category", "Smoke")];
}
