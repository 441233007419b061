using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

public sealed class DiskErrorHintsTests
{
    [Fact]
    public void Denied_access_names_the_user_and_the_owner_of_the_nearest_directory()
    {
        var own = Directory.CreateTempSubdirectory("gossip-owner-");
        try
        {
            var advice = DiskErrorHints.For(Path.Combine(own.FullName, "not", "created"), new UnauthorizedAccessException());

            var sentences = advice.Split($"The owner of '{own.FullName}' is ");
            Assert.Contains(Environment.UserName, sentences[0], StringComparison.Ordinal);
            Assert.Contains(OperatingSystem.IsWindows() ? "\\" : Environment.UserName, sentences[1], StringComparison.Ordinal);
            Assert.DoesNotContain("space", advice, StringComparison.Ordinal);
        }
        finally
        {
            own.Delete();
        }
    }

    [Theory]
    [InlineData(28, 112, "Free up disk space")]
    [InlineData(30, 19, "Mount a writable volume")]
    [InlineData(5, 23, "Check the path and its disk")]
    public void Advice_follows_the_error_of_the_system(int onUnix, int onWindows, string expected)
    {
        var error = new DiskFlushException(OperatingSystem.IsWindows() ? onWindows : onUnix);

        Assert.StartsWith(expected, DiskErrorHints.For("data", error), StringComparison.Ordinal);
        Assert.StartsWith(expected, DiskErrorHints.For("data", new CheckpointException(error)), StringComparison.Ordinal);
    }
}
