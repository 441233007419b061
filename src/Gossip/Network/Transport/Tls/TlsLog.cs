using Microsoft.Extensions.Logging;

namespace Gossip.Transport;

/// <summary>Log messages about certificates.</summary>
internal static partial class TlsLog
{
    [LoggerMessage(
        25, LogLevel.Information, "The certificate files changed. New connections use {Certificate}, valid until {NotAfter}. Existing connections stay open.")]
    public static partial void CertificateChanged(ILogger logger, string? certificate, DateTime? notAfter);

    [LoggerMessage(
        26,
        LogLevel.Error,
        "The certificate files changed, but cannot be used: {Problem} New connections use the previous certificate and authorities. Correct the files; "
            + "no restart is needed.")]
    public static partial void CertificateUnusable(ILogger logger, string problem);
}
