using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>Runs the programs that have steps in several processes.</summary>
[Long]
[Collection(SamplesAlone.Name)]
public sealed class TourTests
{
    private const string Tour = "Tour";
    private const string Quorum = "Gossip.QuorumProgram";
    private const int Failure = 1;
    private const int UsageError = 2;

    /// <summary><see cref="NodeTourTests"/> has the tour of the other program.</summary>
    [Fact]
    public async Task Quorum_tour_succeeds_in_every_step()
    {
        var (exitCode, output) = await RunAsync(Quorum);
        Assert.True(exitCode == 0, output);
        Assert.Contains("✓ found   ✓ write   ✓ race   ✓ kill   ✓ return   ✓ refuse   ✓ resume", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Tour, "route")]
    [InlineData(Tour, "restart")]
    [InlineData(Tour, "leave")]
    [InlineData(Quorum, "race")]
    [InlineData(Quorum, "return")]
    [InlineData(Quorum, "refuse")]
    public async Task Tour_with_a_false_claim_fails_at_its_step(string program, string step)
    {
        var (exitCode, output) = await RunAsync(program, "--break", step);
        Assert.True(exitCode == Failure, output);
        Assert.Contains($"✗ {step}", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Tour)]
    [InlineData(Quorum)]
    public async Task Unknown_argument_prints_the_usage(string program)
    {
        var (exitCode, output) = await RunAsync(program, "--nonsense");
        Assert.True(exitCode == UsageError, output);
        Assert.Contains("Usage:", output, StringComparison.Ordinal);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string program, params string[] arguments)
    {
        var folder = program == Tour ? "samples" : "test/Programs";
        await using var process = SampleProcess.StartAssembly(BuiltProgram.Find(folder, program), arguments);
        return (await process.WaitForExitAsync(), process.Output);
    }
}
