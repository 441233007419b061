using System.Collections.Concurrent;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Tool;

/// <summary>
/// A logger that keeps the node's recent warnings and errors, to explain a failure later. With <c>--verbose</c>, it also prints the whole log.
/// </summary>
internal sealed class NodeLogger(TextWriter? verboseOutput) : ILoggerProvider, ILogger
{
    private const int MaxProblems = 32;

    private readonly ConcurrentQueue<string> _problems = new();

    /// <summary>The latest warnings and errors.</summary>
    public IEnumerable<string> Problems => _problems;

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= (verboseOutput is null ? LogLevel.Warning : LogLevel.Debug);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
        {
            return;
        }

        var text = UntrustedText.Clean(formatter(state, exception));
        if (logLevel >= LogLevel.Warning)
        {
            _problems.Enqueue(text);
            while (_problems.Count > MaxProblems)
            {
                _problems.TryDequeue(out _);
            }
        }

        verboseOutput?.WriteLine($"{logLevel}: {text}");
    }

    public void Dispose()
    {
        // Nothing to dispose: this logger does not own the writer.
    }
}
