using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>A histogram or a counter that catches the exceptions of the application's listeners, which run inside each measurement. Thread-safe.</summary>
internal sealed partial class SafeInstrument<T>(Instrument<T> instrument, ILogger logger)
    where T : struct
{
    private bool _hasLogged;

    public bool Enabled => instrument.Enabled;

    public void Record(T value, in TagList tags)
    {
        try
        {
            if (instrument is Histogram<T> histogram)
            {
                histogram.Record(value, tags);
            }
            else
            {
                ((Counter<T>)instrument).Add(value, tags);
            }
        }
        catch (Exception e)
        {
            if (!Interlocked.Exchange(ref _hasLogged, true))
            {
                LogListenerFailed(logger, instrument.Name, e);
            }
        }
    }

    [LoggerMessage(127, LogLevel.Warning, "A MeterListener threw for the instrument {Instrument}, so measurements are lost. "
        + "Correct the listener. Further errors of this instrument are not logged.")]
    private static partial void LogListenerFailed(ILogger logger, string instrument, Exception error);
}
