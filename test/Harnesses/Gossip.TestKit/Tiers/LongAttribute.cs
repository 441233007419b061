using System.Reflection;
using Xunit.v3;

namespace Gossip.Tests;

/// <summary>
/// Marks a long test, or a class of them. It runs where <c>GOSSIP_LONG_TESTS</c> is 1, as in <c>.ci/run</c>, and the default run leaves it out.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class LongAttribute : BeforeAfterTestAttribute, ITraitAttribute
{
    private const string Switch = "GOSSIP_LONG_TESTS";

    /// <summary>Whether long tests run.</summary>
    public static bool IsWanted { get; } = Environment.GetEnvironmentVariable(Switch) == "1";

    /// <summary>Whether a sample of it runs each time, of a size that <see cref="Size"/> gives.</summary>
    public bool IsSampled { get; init; }

    /// <summary>
    /// Whether it may take any time, because no real clock counts in it. <c>.ci/run</c> gives such tests the lowest priority, beside tests with real
    /// sockets, which would fail when simulations took the processor from them.
    /// </summary>
    public bool IsPatient { get; init; }

    /// <summary>How many seeds, inputs or rounds a test takes that is sampled.</summary>
    public static int Size(int sample, int whole) => IsWanted ? whole : sample;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new("Category", "Long"), new("Category", IsPatient ? "Patient" : "Timed"), new("Tier", IsSampled ? "Sampled" : "Real")];

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Skipping.Unless(IsWanted || IsSampled, $"It takes long. {Switch}=1 runs it.");
}
