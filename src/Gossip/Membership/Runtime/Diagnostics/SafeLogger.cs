using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// The logger of all packages. Text from users and nodes cannot forge a line or control a terminal through it. It also swallows exceptions thrown by log
/// providers, which would otherwise abort the code that is logging.
/// </summary>
internal class SafeLogger(ILogger inner) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return inner.IsEnabled(logLevel);
        }
        catch (Exception)
        {
            return false;
        }
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        try
        {
            var message = formatter(state, exception);
            var clean = Clean(message);
            if (clean == message)
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
            else
            {
                var cleanState = new CleanState(state, clean);
                inner.Log(logLevel, eventId, cleanState, exception, static (cleaned, _) => cleaned.ToString());
            }
        }
        catch (Exception)
        {
            // There is no other place to report it.
        }
    }

    private static string Clean(string? text) => UntrustedText.Clean(text, int.MaxValue);

    /// <summary>Some providers build their line from an event's values, so those are cleaned too.</summary>
    private sealed class CleanState(object? state, string message)
        : List<KeyValuePair<string, object?>>((state as IEnumerable<KeyValuePair<string, object?>> ?? []).Select(CleanValue))
    {
        public override string ToString() => message;

        private static KeyValuePair<string, object?> CleanValue(KeyValuePair<string, object?> item)
        {
            var text = item.Value?.ToString() ?? "";
            var clean = Clean(text);
            return clean == text ? item : new(item.Key, clean);
        }
    }
}

/// <summary>The <see cref="SafeLogger"/> of a class that the container creates.</summary>
internal sealed class SafeLogger<T>(ILogger<T> inner) : SafeLogger(inner);
