using System.Text.RegularExpressions;
using Gossip.Runtime;
using Gossip.Tests.Wire;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.Tests.Node.Diagnostics;

public sealed partial class SafeLoggerTests
{
    [Fact]
    public void Text_from_users_stays_text_in_the_line_and_in_the_values()
    {
        var provider = new Recorder();

        LogKey(new SafeLogger(provider), new UriBuilder { Fragment = "a" }, "x\e[2J\nFORGED", 7);

        Assert.Equal("http://localhost/#a has the key x?[2J FORGED, 7 times.", provider.Line);
        Assert.Equal(["x?[2J FORGED", 7], provider.Values.Skip(1).Take(2));
        Assert.IsType<UriBuilder>(provider.Values[0]);
    }

    /// <summary>The tool has a logger of its own, and a node gives its logger to its context, which wraps it.</summary>
    [Fact]
    public void Each_logger_of_the_packages_is_a_safe_one()
    {
        var files = Directory.EnumerateFiles(Path.Combine(RepositoryFile.Folder, "src"), "*.cs", SearchOption.AllDirectories);

        var unwrapped = files.Where(static file => File.ReadLines(file).Any(static line => UnwrappedLogger().IsMatch(line))).Select(Path.GetFileName);

        Assert.Equal(["GossipNode.cs", "NodeLogger.cs"], unwrapped.Order(StringComparer.Ordinal));
    }

    [LoggerMessage(1, LogLevel.Warning, "{Owner} has the key {Key}, {Count} times.")]
    private static partial void LogKey(ILogger logger, UriBuilder owner, string key, int count);

    [GeneratedRegex(@"^(?!.*(SafeLogger|///)).*(ILogger<|CreateLogger[<(])")]
    private static partial Regex UnwrappedLogger();

    private sealed class Recorder : ILogger
    {
        public string? Line { get; private set; }

        public List<object?> Values { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Line = formatter(state, exception);
            Values.AddRange(((IReadOnlyList<KeyValuePair<string, object?>>)state!).Select(static item => item.Value));
        }
    }
}
