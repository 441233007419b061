using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The kind of error that a TLS connection failed with.</summary>
internal enum TlsFault
{
    /// <summary>Only one side uses TLS, or the handshake failed.</summary>
    Mismatch,

    /// <summary>One side refused the certificate of the other.</summary>
    Certificate,

    /// <summary>The certificate belongs to another node.</summary>
    Node,
}

/// <summary>Thrown when a TLS connection cannot be established. The message gives the cause and the remedy, and appears in logs and join results.</summary>
internal sealed class TlsRefusedException(TlsFault fault, NodeEndpoint remote, string message, Exception? inner = null) : IOException(message, inner)
{
    public TlsFault Fault => fault;

    /// <summary>The endpoint of the other side.</summary>
    public NodeEndpoint Remote => remote;

    /// <summary>Creates the error for a connection where only the other side uses TLS.</summary>
    public static TlsRefusedException LocalHasNoTls(NodeEndpoint remote) =>
        new(TlsFault.Mismatch, remote, "the other side speaks TLS, and this node does not. Set GossipOptions.Tls on every node, or on none.");

    /// <summary>Creates the error for a connection where only this node uses TLS.</summary>
    public static TlsRefusedException RemoteHasNoTls(NodeEndpoint remote) =>
        new(TlsFault.Mismatch, remote, "the other side does not speak TLS, and this node does. "
            + "If the other side is a gossip node, set GossipOptions.Tls on it, too. Otherwise correct the address.");

    public static TlsRefusedException HandshakeTimedOut(NodeEndpoint remote) =>
        new(TlsFault.Mismatch, remote, "the other side accepted the connection, but did not answer the TLS handshake in time. "
            + "Check that it is a gossip node with GossipOptions.Tls, and not another service.");

    public static TlsRefusedException HandshakeFailed(NodeEndpoint remote, Exception error) =>
        new(TlsFault.Mismatch, remote, $"the TLS handshake failed ({error.GetBaseException().Message}). "
            + "Check that the other side is a gossip node, and that both sides have a TLS version and a cipher in common.", error);

    /// <summary>Creates the error for a certificate that this node refuses.</summary>
    public static TlsRefusedException CertificateRefused(NodeEndpoint remote, TlsCheckResult verdict, string? certificate) =>
        FromVerdict(
            remote,
            verdict,
            $"this node refuses the certificate of the other node{(certificate is null ? "" : $" ({certificate})")}: "
            + $"{Describe(verdict, "the other node", "this node")}");

    /// <summary>Creates the error for a certificate of this node that the other node refuses.</summary>
    public static TlsRefusedException OwnCertificateRefused(NodeEndpoint remote, TlsCheckResult verdict) =>
        FromVerdict(remote, verdict, $"the other node refuses the certificate of this node: {Describe(verdict, "this node", "the other node")}");

    private static TlsRefusedException FromVerdict(NodeEndpoint remote, TlsCheckResult verdict, string message) =>
        new(verdict == TlsCheckResult.WrongNode ? TlsFault.Node : TlsFault.Certificate, remote, message);

    private static string Describe(TlsCheckResult verdict, string presenter, string verifier) => verdict switch
    {
        TlsCheckResult.Missing => $"no certificate was presented. Set Tls.CertificateFile of {presenter}.",
        TlsCheckResult.Untrusted =>
            $"it was not issued by an authority that {verifier} trusts. Check that Tls.AuthoritiesFile of {verifier} contains its root certificate. "
                + $"Intermediate certificates belong in Tls.CertificateFile of {presenter}, after the node's own certificate.",
        TlsCheckResult.NotTimeValid =>
            "the certificate, or that of an issuer, has expired or is not valid yet. "
                + $"Check the clocks of both nodes, or replace Tls.CertificateFile of {presenter}; no restart is needed.",
        TlsCheckResult.WrongUsage =>
            "it is not valid for both servers and clients. Issue it with the extended key usages serverAuth and clientAuth, or with no extended key usages.",
        TlsCheckResult.WrongName => $"it does not contain the name that {verifier} requires (Tls.PeerName). Issue it with that DNS name.",
        TlsCheckResult.WrongNode =>
            $"it is for another node. Set the NodeId of {presenter} to the one in its certificate, or issue a certificate for its NodeId.",
        TlsCheckResult.Revoked => $"the certificate, or that of an issuer, is revoked. Replace Tls.CertificateFile of {presenter}; no restart is needed.",
        TlsCheckResult.NoRevocationList =>
            $"{verifier} requires a revocation list (Tls.RevocationMode), but has none for this certificate. "
                + $"Check that the certificate contains the URL of its revocation list, and that {verifier} can reach that URL.",
        _ => $"Tls.CertificateValidation of {verifier} refuses it, or it is damaged.",
    };
}
