using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>
/// Protects the TCP connections between nodes with TLS. Set <see cref="GossipOptions.Tls"/> on all nodes. Each node has a certificate and accepts
/// nodes whose certificate was issued by an authority that it trusts. Certificates need not contain the addresses of nodes, which can change. To require one
/// DNS name that all certificates share, set <see cref="PeerName"/>. Certificate files are read again for each new connection, so they can be replaced without
/// a restart. Existing connections stay open.
/// </summary>
public sealed class TlsOptions
{
    /// <summary>
    /// Gets or sets the path of a file with the certificate of this node. The file is in PEM or PKCS#12 (<c>.pfx</c>) format. In a PEM file, any
    /// intermediate certificates follow the node's certificate. A certificate with extended key usages must be valid for both servers and clients.
    /// Default: null.
    /// </summary>
    public string? CertificateFile { get; set; }

    /// <summary>
    /// Gets or sets the path of a PEM file with the private key. Default: null, which means that the key is in <see cref="CertificateFile"/>.
    /// </summary>
    public string? KeyFile { get; set; }

    /// <summary>Gets or sets the password of the private key or the PKCS#12 file. Default: null, for files without a password.</summary>
    [JsonIgnore]
    [DebuggerBrowsable(DebuggerBrowsableState.Never)]
    public string? Password { get; set; }

    /// <summary>
    /// Gets or sets a function that returns the certificate of this node with its private key. Use it as an alternative to <see cref="CertificateFile"/>. The
    /// function is called for each connection and must be quick. Return the same object until there is a new certificate, and do not dispose a certificate that
    /// is in use. Default: null.
    /// </summary>
    public Func<X509Certificate2>? CertificateSelector { get; set; }

    /// <summary>
    /// Gets or sets the path of a PEM file with the root certificates of the authorities that this node trusts. It can also contain intermediate
    /// certificates. Default: null. If <see cref="AuthoritiesSelector"/> is also null, the node trusts the platform's root authorities. Those issue
    /// certificates to anyone, so in that case you must also set <see cref="PeerName"/>, <see cref="CertificateValidation"/> or
    /// <see cref="AcceptNodeId"/>.
    /// </summary>
    public string? AuthoritiesFile { get; set; }

    /// <summary>
    /// Gets or sets a function that returns trusted authority certificates, in addition to those in <see cref="AuthoritiesFile"/>. It is called for each
    /// connection and must be quick. Return the same certificates until they change, and do not dispose one that is in use. Default: null.
    /// </summary>
    public Func<X509Certificate2Collection>? AuthoritiesSelector { get; set; }

    /// <summary>
    /// Gets or sets a DNS name that the certificate of every other node must contain, for example <c>gossip.example</c>. Default: null, which means
    /// that names are not checked.
    /// </summary>
    public string? PeerName { get; set; }

    /// <summary>
    /// Gets or sets whether the certificates of other nodes are looked up in the revocation lists of their authorities. With
    /// <see cref="X509RevocationMode.Online"/> the platform downloads the list from the URL in the certificate, unless it has a valid copy cached. If
    /// checking is on, a certificate is refused when it is revoked or when its list is unavailable. Default:
    /// <see cref="X509RevocationMode.NoCheck"/>.
    /// </summary>
    public X509RevocationMode RevocationMode { get; set; }

    /// <summary>
    /// Gets or sets whether a connecting node must also present a certificate (mutual TLS). Without mutual TLS the traffic is encrypted, but TLS does
    /// not stop anyone from joining. If this option is false, a node that listens on an address other than loopback therefore needs
    /// <see cref="GossipOptions.EncryptionKeys"/> or <see cref="GossipOptions.AllowPlaintext"/>. Default: true.
    /// </summary>
    public bool RequireClientCertificate { get; set; } = true;

    /// <summary>
    /// Gets or sets a function that decides whether to accept the certificate of another node. It receives the errors that the built-in checks found
    /// (authority, validity, revocation and <see cref="PeerName"/>), and its result overrides those checks. The function is called for each incoming or
    /// outgoing connection on which the other node presents a certificate, and must be quick. If it throws, the certificate is refused. Default: null.
    /// </summary>
    public RemoteCertificateValidationCallback? CertificateValidation { get; set; }

    /// <summary>
    /// Gets or sets a function that decides whether a certificate belongs to the node id that a peer claims, so that no node can impersonate another.
    /// The function must be quick. If it throws, the certificate is refused. Default: null, which means that the subject alternative names decide.
    /// Each URI of the form <c>gossip:node:</c> followed by a <see cref="NodeId"/> makes the certificate valid for that node. A certificate without
    /// such URIs is valid for all nodes.
    /// </summary>
    public Func<X509Certificate2, NodeId, bool>? AcceptNodeId { get; set; }
}
