using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>
/// Protects the TCP connections between nodes with TLS. Set it on all nodes, see <see cref="GossipOptions.Tls"/>. Each node has a certificate and
/// accepts nodes whose certificate was issued by an authority that it trusts. The addresses of nodes can change, so certificates need not contain
/// them; <see cref="PeerName"/> can require one DNS name that all certificates share. Certificate files are read again for each new connection, so they
/// can be replaced without a restart. Existing connections stay open.
/// </summary>
public sealed class TlsOptions
{
    /// <summary>
    /// Gets or sets the path of a file with the certificate of this node. It is in PEM format, followed by intermediate certificates if there are
    /// any, or in PKCS#12 format (<c>.pfx</c>). A certificate with extended key usages must be valid for both servers and clients. Default: null.
    /// </summary>
    public string? CertificateFile { get; set; }

    /// <summary>Gets or sets the path of a PEM file with the private key. Default: null, and the key is in <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>Gets or sets the password of the private key or the PKCS#12 file. Default: null, for files without a password.</summary>
    [JsonIgnore]
    [DebuggerBrowsable(DebuggerBrowsableState.Never)]
    public string? Password { get; set; }

    /// <summary>
    /// Gets or sets a function that returns the certificate of this node with its private key, in place of <see cref="CertificateFile"/>. It is
    /// called for each connection and must be quick. Return the same object until there is a new certificate, and do not dispose a certificate that
    /// is in use. Default: null.
    /// </summary>
    public Func<X509Certificate2>? CertificateSelector { get; set; }

    /// <summary>
    /// Gets or sets the path of a PEM file with the root certificates of the authorities that this node trusts. It can also contain intermediate
    /// certificates. Default: null. When <see cref="AuthoritiesSelector"/> is null, too, the node trusts the authorities of the platform. They issue
    /// certificates to anyone, so also set <see cref="PeerName"/>, <see cref="CertificateValidation"/> or <see cref="AcceptNodeId"/>.
    /// </summary>
    public string? AuthoritiesFile { get; set; }

    /// <summary>Gets or sets a function that returns more trusted certificates. The rules of <see cref="CertificateSelector"/> apply. Default: null.</summary>
    public Func<X509Certificate2Collection>? AuthoritiesSelector { get; set; }

    /// <summary>
    /// Gets or sets a DNS name that the certificate of every other node must contain, for example <c>gossip.example</c>. Default: null, and names are
    /// not checked.
    /// </summary>
    public string? PeerName { get; set; }

    /// <summary>
    /// Gets or sets whether the certificates of other nodes are looked up in the revocation lists of their authorities. With
    /// <see cref="X509RevocationMode.Online"/> the platform downloads a list from the address in the certificate, unless it has a valid one. A
    /// certificate is refused when it is revoked, and when its list is not available. Default: <see cref="X509RevocationMode.NoCheck"/>.
    /// </summary>
    public X509RevocationMode RevocationMode { get; set; }

    /// <summary>
    /// Gets or sets whether a node that dials must have a certificate, too (mutual TLS). Without mutual TLS the traffic is encrypted, but anyone can
    /// join. A node then listens beyond loopback only when it has <see cref="GossipOptions.EncryptionKeys"/>. Default: true.
    /// </summary>
    public bool RequireClientCertificate { get; set; } = true;

    /// <summary>
    /// Gets or sets a function that decides whether to accept the certificate of another node, in place of the rules above. It receives the errors
    /// that these rules found. It is called for each connection, dialled or accepted, and must be quick. An exception refuses the certificate.
    /// Default: null.
    /// </summary>
    public RemoteCertificateValidationCallback? CertificateValidation { get; set; }

    /// <summary>
    /// Gets or sets a function that decides whether a certificate belongs to a node, so that no node can send messages as another one. It must be
    /// quick. An exception refuses the certificate. Default: null. A certificate is then valid for the nodes that its alternative names contain as
    /// URIs, <c>gossip:node:</c> with a <see cref="NodeId"/>. A certificate without such names is valid for all nodes.
    /// </summary>
    public Func<X509Certificate2, NodeId, bool>? AcceptNodeId { get; set; }
}
