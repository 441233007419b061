using System.Collections.Concurrent;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Security;

/// <summary>Keeps what a node logs.</summary>
internal sealed class LogLines(Action<string>? written = null) : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly TestLog _shared = new();

    public IEnumerable<string> Lines => _lines;

    public async Task<string> FirstAsync(string part)
    {
        await Awaiting.UntilAsync(() => _lines.Any(line => line.Contains(part, StringComparison.Ordinal)));
        return _lines.First(line => line.Contains(part, StringComparison.Ordinal));
    }

    public int Count(string part) => _lines.Count(line => line.Contains(part, StringComparison.Ordinal));

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _shared.Log(logLevel, eventId, state, exception, formatter);
        var line = formatter(state, exception);
        written?.Invoke(line);
        _lines.Enqueue(line);
    }

    public void Dispose()
    {
    }
}
