// Each test project compiles this file, because xUnit heeds DisableParallelization only in the assembly of the tests.
using Xunit;

#pragma warning disable xUnit1073 // not each project uses both

namespace Gossip.Tests;

/// <summary>All classes with <see cref="VirtualAttribute"/>.</summary>
[CollectionDefinition(VirtualAttribute.Collection, DisableParallelization = true)]
public sealed class VirtualAlone : ICollectionFixture<VirtualFixture>;

/// <summary>Samples bring up clusters of processes and have deadlines, so nothing else runs beside them.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class SamplesAlone
{
    public const string Name = "samples";
}
