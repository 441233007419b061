using Gossip.Simulation.Messages;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>
/// Whole nodes in simulated time. Their users send messages and requests, publish and open streams, while connections break, partitions occur and
/// processes crash. It runs in a process of its own, because it needs the thread pool alone. This command runs more seeds: <c>dotnet run -c Release
/// --project test/Harnesses/Gossip.World -- messages 1 1000</c>.
/// </summary>
public sealed class MessagingSimulationTests(WorldProcess world) : IClassFixture<WorldProcess>
{
    private const int SeedsForABug = 3;

    private static readonly int Seeds = LongAttribute.Size(sample: 3, whole: 25);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public async Task Simulated_messaging_violates_no_rule()
    {
        var (exitCode, output) = await PlayAsync(1, Seeds);

        Assert.True(exitCode == 0, output);
    }

    /// <summary>A receipt was lost, and the target restarted at once. The sender got the result that the message was not handled.</summary>
    [Fact]
    [Long(IsPatient = true)]
    public async Task Message_handled_before_a_restart_is_not_reported_as_unhandled()
    {
        var (exitCode, output) = await PlayAsync(109, 1);

        Assert.True(exitCode == 0, output);
    }

    /// <summary>A subscriber handled a publication and restarted. The result named the new generation as the one that handled it.</summary>
    [Fact]
    [Long(IsPatient = true)]
    public async Task Publication_result_names_the_generation_that_handled_it()
    {
        var (exitCode, output) = await PlayAsync(1098, 1);

        Assert.True(exitCode == 0, output);
    }

    /// <summary>Each injected bug is found by its check.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(nameof(ForgottenFrames), Deliveries.Once)]
    [InlineData(nameof(HastyReceipts), Deliveries.Truth)]
    [InlineData(nameof(SpoiledStreams), "stream-exact")]
    public async Task Injected_bug_is_reported_by_its_own_check(string bug, string rule)
    {
        var (exitCode, output) = await PlayAsync(1, SeedsForABug, bug);

        Assert.Equal(1, exitCode);
        Assert.Contains($": {rule}: ", output, StringComparison.Ordinal);
    }

    [Fact]
    [Long(IsPatient = true)]
    public async Task Same_seed_gives_the_same_run_in_another_process()
    {
        var first = await PlayAsync(2, 1);
        var again = await WorldProcess.RunAloneAsync("messages 2 1");

        Assert.StartsWith("messages 2 1: ", first.Output, StringComparison.Ordinal);
        Assert.Equal(FirstLine(first.Output), FirstLine(again.Output));
    }

    private static string FirstLine(string text) => text.Split('\n')[0];

    private Task<(int ExitCode, string Output)> PlayAsync(int first, int seeds, string? bug = null) => world.RunAsync($"messages {first} {seeds} {bug}");
}
