using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Wraps a node's logger, and also publishes warnings and errors to the node's hooks as <see cref="NodeWarned"/> events.</summary>
internal sealed class WarningHookLogger(ILogger inner, HookFeed hooks) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel) || IsReported(logLevel);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (inner.IsEnabled(logLevel))
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }

        if (IsReported(logLevel))
        {
            hooks.Publish(new NodeWarned(logLevel, eventId, formatter(state, exception), exception));
        }
    }

    private bool IsReported(LogLevel logLevel) => logLevel is >= LogLevel.Warning and < LogLevel.None && hooks.Wants(typeof(NodeWarned));
}
