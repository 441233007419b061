using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>The log of one node. The nodes of a test share their last lines, which a wait that times out prints.</summary>
internal sealed class TestLog(string? node = null) : ILoggerFactory, ILoggerProvider, ILogger
{
    private const int MaxLines = 200;

    private static readonly ConditionalWeakTable<object, ConcurrentQueue<string>> LinesByTest = [];
    private static int _count;

    private readonly ConcurrentQueue<string> _lines = OfThisTest;
    private readonly string _node = node ?? $"host-{Interlocked.Increment(ref _count)}";

    private static ConcurrentQueue<string> OfThisTest => LinesByTest.GetOrCreateValue((object?)TestContext.Current.Test ?? LinesByTest);

    public static string Read() => string.Join('\n', OfThisTest);

    public ILogger CreateLogger(string categoryName) =>
        categoryName.Contains("Gossip", StringComparison.Ordinal) ? this : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _lines.Enqueue($"{VirtualRun.TimeOfTest.GetUtcNow():mm:ss.fff} {_node} {formatter(state, exception)} {exception?.Message}");
        _ = _lines.Count > MaxLines && _lines.TryDequeue(out _);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // The lines end with their test.
    }
}
