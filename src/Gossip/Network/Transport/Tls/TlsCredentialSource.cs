using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Transport;

/// <summary>
/// Gets the credentials for the next connection. It reads the certificate files each time, because that takes much less time than the handshake. If the files
/// cannot be used, it logs the error once and keeps the previous credentials.
/// </summary>
internal sealed class TlsCredentialSource
{
    private readonly Lock _gate = new();
    private readonly TlsOptions _options;
    private readonly ILogger _logger;
    private TlsCredentials _current;
    private Bits128 _lastFingerprint;

    /// <exception cref="GossipOptionsException">
    /// The credentials cannot be loaded. The options were validated earlier, so a file must have changed since then.
    /// </exception>
    public TlsCredentialSource(TlsOptions options, ILogger logger)
    {
        _options = options;
        _logger = logger;
        try
        {
            var material = TlsMaterial.Read(options);
            _current = TlsCredentials.Load(material, options);
            _lastFingerprint = material.Fingerprint();
        }
        catch (Exception e) // the user's selector callbacks can throw anything
        {
            throw new GossipOptionsException([$"{nameof(GossipOptions.Tls)}: {e.Message}"]);
        }
    }

    public TlsCredentials Current
    {
        get
        {
            lock (_gate)
            {
                Refresh();
                return _current;
            }
        }
    }

    private void Refresh()
    {
        Bits128 fingerprint = default; // stays 0 when the files cannot be read, so that the error is logged only once
        try
        {
            var material = TlsMaterial.Read(_options);
            fingerprint = material.Fingerprint();
            if (fingerprint != _lastFingerprint)
            {
                _current = TlsCredentials.Load(material, _options);
                TlsLog.CertificateChanged(
                    _logger, _current.CertificateContext?.TargetCertificate.Subject, _current.CertificateContext?.TargetCertificate.NotAfter);
            }
        }
        catch (Exception e) // the user's selector callbacks can throw anything
        {
            if (fingerprint != _lastFingerprint)
            {
                TlsLog.CertificateUnusable(_logger, e.Message);
            }
        }

        _lastFingerprint = fingerprint;
    }
}
