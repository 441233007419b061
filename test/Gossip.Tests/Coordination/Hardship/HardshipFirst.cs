using Gossip.Tests.Coordination.Hardship;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer<HardshipFirst>]

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>Starts the classes of <see cref="HardshipStory"/> first. Each waits for real timers for minutes, so one that started last would end the run alone.</summary>
public sealed class HardshipFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
    [
        .. DefaultTestCollectionOrderer.Instance.OrderTestCollections(testCollections)
            .OrderByDescending(static collection => collection.TestCollectionDisplayName.Contains(typeof(HardshipStory).Namespace!, StringComparison.Ordinal)),
    ];
}
