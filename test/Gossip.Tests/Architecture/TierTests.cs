using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Architecture;

/// <summary>Keeps the default test run repeatable, by the text of the tests.</summary>
public sealed partial class TierTests
{
    private const string Kit = "Gossip.TestKit";

    /// <summary>These wait for threads or for a process, but no result depends on the time that it takes.</summary>
    private static readonly string[] Harmless = ["Awaiting", "HangAlarm", "LogLines", "TestThreads", "WorldProcess", "Program", nameof(TierTests)];

    [Fact]
    public void Class_that_uses_real_sockets_clocks_or_processes_is_marked()
    {
        var sources = ReadSources();
        var reasons = sources.Where(static source => RealThing().IsMatch(source.Text))
            .ToDictionary(static source => source, static source => RealThing().Match(source.Text).Value);
        var helpers = new Queue<Source>(reasons.Keys.Where(static source => !source.HasTests));
        while (helpers.TryDequeue(out var helper))
        {
            var name = new Regex($@"\b{helper.Name}\b");
            foreach (var user in sources.Where(user => (helper.Project == Kit || helper.Project == user.Project) && name.IsMatch(user.Text)))
            {
                if (reasons.TryAdd(user, helper.Name) && !user.HasTests)
                {
                    helpers.Enqueue(user);
                }
            }
        }

        Assert.Contains(reasons.Keys, static source => source.HasTests);
        var unmarked = reasons.Where(static pair => pair.Key.HasUnmarkedClass).Select(static pair => $"{pair.Key.Name} uses {pair.Value}").ToList();
        Assert.True(unmarked.Count == 0, $"Mark these classes with [Virtual] or [Real]:\n{string.Join('\n', unmarked)}");
    }

    /// <summary>Virtual time would run away while such a test waits, so it would pass or fail by chance.</summary>
    [Fact]
    public void Method_of_a_virtual_class_that_needs_the_real_world_is_marked()
    {
        var methods = ReadSources().Where(static source => source.Text.Contains("\n[Virtual]", StringComparison.Ordinal))
            .SelectMany(static source => TestMethod().Matches(source.Text)).ToList();

        Assert.NotEmpty(methods);
        Assert.Empty(
            from method in methods
            where OutsideWorld().IsMatch(method.Value) && !method.Value.Contains("[Real]", StringComparison.Ordinal)
            select method.Groups["name"].Value);
    }

    [Fact]
    public void No_test_depends_on_a_benchmark() => Assert.DoesNotContain(
        Directory.GetFiles(Path.Combine(RepositoryFile.Folder, "test"), "*.csproj", SearchOption.AllDirectories),
        static project => File.ReadAllText(project).Contains("bench/", StringComparison.Ordinal));

    [Fact]
    public void Smoke_tests_do_not_share_an_assembly_with_the_simulations() =>
        Assert.DoesNotContain(ReadSources(), static source => source.Project == "Gossip.Tests" && source.Text.Contains("[Smoke]", StringComparison.Ordinal));

    /// <summary>Reads the files of the test projects, without comments. The parts of a partial class count as one.</summary>
    private static List<Source> ReadSources() =>
    [
        .. from project in Directory.GetDirectories(Path.Combine(RepositoryFile.Folder, "test"), "*.Tests")
            .Append(Path.Combine(RepositoryFile.Folder, "test", "Harnesses", Kit))
           from file in Directory.GetFiles(project, "*.cs", SearchOption.AllDirectories)
           let name = Path.GetFileName(file).Split('.')[0]
           where !Harmless.Contains(name) && Path.GetRelativePath(project, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj" or "Programs")
           group Comment().Replace(File.ReadAllText(file), "")
               by (Project: Path.GetFileName(project), Folder: Path.GetDirectoryName(file), Name: name) into parts
               select new Source(parts.Key.Project, parts.Key.Name, string.Join('\n', parts)),
    ];

    [GeneratedRegex(
        @"\b(GossipTestCluster|GossipNode\.StartAsync|TestProcess|Process\.Start|new Socket\(|SocketTransport\.Bind"
        + @"|TcpListener|TcpClient|UdpClient|FreePorts|InitializeMembershipTable"
        + @"|WebApplication\.Create|TestClusterBuilder|Awaiting\.Until|new Thread\(|Thread\.Sleep|[hH]ost\.StartAsync"
        + @"|Task\.Delay\((?![^;]*(Infinite|[cC]lock|[tT]ime\b)))")]
    private static partial Regex RealThing();

    [GeneratedRegex(
        @"^(?:(?<mark>\[(?:Real|Virtual|Long)\])\s+|\[.*\]\s+)*public (?:sealed |partial )*class (?<name>\w+(?:Tests|Contract))\b", RegexOptions.Multiline)]
    private static partial Regex TestClass();

    [GeneratedRegex(
        @"\b(TestProcess|ChildTest|new Socket\(|TcpListener|TcpClient|UdpClient|ClosedPort|LoopbackNode|FakeDns|WebApplication\.Create"
        + @"|new Thread\(|Thread\.Sleep"
        + @"|GossipTestCluster\.StartAsync|Task\.Delay\((?![^;]*(Infinite|[cC]lock|[tT]ime\b|TimeOfTest)))")]
    private static partial Regex OutsideWorld();

    [GeneratedRegex(@"^    \[(?:Fact|Theory).*?public \S+ (?:\S+ )?(?<name>\w+)\(.*?(?=\n\n    \S|\n}\n)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex TestMethod();

    [GeneratedRegex(@"^ *//.*", RegexOptions.Multiline)]
    private static partial Regex Comment();

    private sealed record Source(string Project, string Name, string Text)
    {
        public bool HasTests => TestClass().IsMatch(Text);

        public bool HasUnmarkedClass =>
            TestClass().Matches(Text)
                .GroupBy(static part => part.Groups["name"].Value)
                .Any(static parts => !parts.Any(static part => part.Groups["mark"].Success));
    }
}
