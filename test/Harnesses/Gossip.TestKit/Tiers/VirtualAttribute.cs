using Gossip.Tests;
using Xunit.v3;

namespace Xunit; // which every test imports

/// <summary>
/// Runs each test of a class on the pool's only thread, in a <see cref="VirtualRun"/>. No other test runs beside it. Such a test must not block, and must not
/// wait for a socket, a process or a real clock. A method that does is marked <see cref="RealAttribute"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class VirtualAttribute : Attribute, ITraitAttribute, ICollectionAttribute
{
    public const string Collection = "virtual time";

    public string Name => Collection;

    public Type? Type => null;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Virtual")];
}
