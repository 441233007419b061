namespace Gossip.Transport;

/// <summary>The result of checking the certificate of the other side. The numeric values are part of the wire format and must not change.</summary>
internal enum TlsCheckResult : byte
{
    None = 0,
    Accepted = 1,

    /// <summary>The other side has no certificate.</summary>
    Missing = 2,

    /// <summary>No trusted authority issued the certificate.</summary>
    Untrusted = 3,

    /// <summary>The certificate has expired, or is not valid yet.</summary>
    NotTimeValid = 4,

    /// <summary>The certificate is not valid for both servers and clients.</summary>
    WrongUsage = 5,

    /// <summary>The certificate does not contain <see cref="TlsOptions.PeerName"/>.</summary>
    WrongName = 6,

    /// <summary>The certificate belongs to another <see cref="NodeId"/>.</summary>
    WrongNode = 7,

    /// <summary>
    /// <see cref="TlsOptions.CertificateValidation"/> refused the certificate, or the certificate has an error that no other value describes.
    /// </summary>
    Rejected = 8,

    /// <summary>The certificate, or that of an issuer, is revoked.</summary>
    Revoked = 9,

    /// <summary>There is no revocation list for the certificate, but <see cref="TlsOptions.RevocationMode"/> requires one.</summary>
    NoRevocationList = 10,
}
