using System.Reflection;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace Gossip.Tests;

/// <summary>Marks a long test that costs much and seldom finds anything. Only <c>.ci/run full</c> runs it.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class FullAttribute : Attribute, ITraitAttribute
{
    public const string Name = "Run";
    public const string Value = "Full";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Name, Value)];
}

/// <summary>A row of a theory that only <c>.ci/run full</c> runs.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class FullDataAttribute(params object[] data) : DataAttribute
{
    public IReadOnlyList<object> Data => data;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([new TheoryDataRow(data).WithTrait(FullAttribute.Name, FullAttribute.Value)]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
