using Microsoft.Extensions.Logging;

namespace Gossip.World;

/// <summary>Passes the library's log of a process to the world. A critical message, as of an internal error, is a violation.</summary>
internal sealed class ProcessLog(NodeWorld world, NodeProcess process) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Gossip", StringComparison.Ordinal) ? this : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && !process.HasCrashed;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        process.Logged.Add(eventId.Id);
        if (logLevel == LogLevel.Critical && IsEnabled(logLevel))
        {
            world.Fail(new ViolationException("no-exception", $"{process}: {formatter(state, exception)} {exception}"));
        }
        else if (world.IsLogging && IsEnabled(logLevel))
        {
            world.Log($"{process}", $"{logLevel.ToString()[0]} {formatter(state, exception)} {exception?.Message}");
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // The world owns the output.
    }
}
