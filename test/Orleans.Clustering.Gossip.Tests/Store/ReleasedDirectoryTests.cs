using System.Diagnostics;
using System.Globalization;
using Gossip.Compatibility;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Opens data directories that silos of versions 0.2 and 0.3 wrote (see test/Gossip.Compatibility).</summary>
[Real]
public sealed class ReleasedDirectoryTests : IDisposable
{
    /// <summary>The offset of the version in the file <c>identity</c>: after the frame's header and the field's key.</summary>
    private const int VersionOffset = 17;

    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-released-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Full_store_opens_whole_grows_past_its_limit_and_opens_again()
    {
        var text = RepositoryFile.Read("test", "Gossip.Tests", "Compatibility", "Released", "silo-09ecb2bd.txt");
        var stored = StoredSilo.Unpack(text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries), _directory);
        Assert.Equal(["reminder", "state", "lock", "entry"], stored.Select(static line => line.Split(' ')[0]).Distinct());
        var token = long.Parse(stored.Single(static line => line.StartsWith("lock held ", StringComparison.Ordinal)).Split(' ')[2], CultureInfo.InvariantCulture);
        stored = [.. stored.Where(OutlivesLease)];
        string[] grown;
        var begun = Stopwatch.GetTimestamp();
        await using (var silo = await StoredSilo.StartAsync(_directory))
        {
            Assert.Equal(stored, (await silo.DescribeAsync()).Where(OutlivesLease));
            await using (var next = await silo.Node.Locks.AcquireAsync("held", cancellationToken: Token))
            {
                // The stored lease of 10 s had to run out. A busy machine can only make that take longer.
                Assert.True(Stopwatch.GetElapsedTime(begun) > TimeSpan.FromSeconds(9) && next.Token > token);
                Assert.Null(await silo.Node.Store.GetAsync("bound", Token));
            }

            await Awaiting.UntilAsync(async () => await silo.Node.Store.GetAsync(StoredSilo.Expiring, Token) is null);
            Assert.Equal(8, await silo.Node.Store.IncrementAsync("counter", 1, Token));
            Assert.Equal((1, 1), (VersionOf(""), VersionOf("coordination"))); // a rollback is still possible

            await silo.GrowAsync();
            grown = await silo.DescribeAsync();
        }

        Assert.Equal((1, 2), (VersionOf(""), VersionOf("coordination")));
        Assert.StartsWith("entry counter ", Assert.Single(stored.Except(grown)), StringComparison.Ordinal);
        Assert.Equal(stored.Length + 120, grown.Length);
        await using var again = await StoredSilo.StartAsync(_directory);
        Assert.Equal(grown, await again.DescribeAsync());
    }

    [Fact]
    public async Task Large_store_opens_with_the_entries_that_0_3_had_not_evicted()
    {
        var text = RepositoryFile.Read("test", "Gossip.Tests", "Compatibility", "Released", "silo-787626ae.txt");
        var stored = StoredSilo.Unpack(text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries), _directory);
        Assert.Equal(2, VersionOf("coordination"));

        await using var silo = await StoredSilo.StartAsync(_directory);

        Assert.Equal(stored.Select(static line => line.TrimEnd()), (await silo.DescribeAsync()).Select(static line => line.TrimEnd()));
    }

    private static bool OutlivesLease(string line) => !line.StartsWith("lock ", StringComparison.Ordinal) && !line.StartsWith("entry bound ", StringComparison.Ordinal);

    private int VersionOf(string folder) => File.ReadAllBytes(Path.Combine(_directory, folder, "identity"))[VersionOffset];
}
