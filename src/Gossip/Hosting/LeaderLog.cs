using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Log messages about services that run only on the elected leader.</summary>
internal static partial class LeaderLog
{
    [LoggerMessage(501, LogLevel.Information, "This node is now the leader of '{Name}', and runs {Service}.")]
    public static partial void Leads(ILogger logger, string name, string service);

    [LoggerMessage(502, LogLevel.Information, "This node is no longer the leader of '{Name}'. {Service} has stopped.")]
    public static partial void Ended(ILogger logger, string name, string service);

    [LoggerMessage(
        503,
        LogLevel.Error,
        "{Service} failed, so this node released the leadership of '{Name}'. Another node can take over. This node retries in {Pause}.")]
    public static partial void Failed(ILogger logger, string service, string name, TimeSpan pause, Exception error);
}
