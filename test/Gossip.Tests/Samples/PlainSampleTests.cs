using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>Runs the samples that take no input and end by themselves.</summary>
[Long]
[Collection(SamplesAlone.Name)]
public sealed class PlainSampleTests
{
    [Theory]
    [InlineData("Secure")]
    [InlineData("WebSocketCluster")]
    public async Task Sample_exits_with_code_zero(string sample)
    {
        var (exitCode, output) = await SampleProcess.RunAsync(sample);
        Assert.True(exitCode == 0, output);
    }
}
