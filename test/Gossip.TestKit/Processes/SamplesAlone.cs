using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>Samples bring up clusters of processes and have deadlines, so nothing else runs beside them.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class SamplesAlone;
