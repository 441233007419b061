using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Transport;

/// <summary>Decides whether to accept the certificates of other nodes, according to <see cref="TlsOptions"/>.</summary>
internal sealed class CertificateCheck(TlsOptions options)
{
    /// <summary>The prefix of a subject alternative name (a URI) that binds a certificate to a <see cref="NodeId"/>.</summary>
    public const string NodePrefix = "gossip:node:";

    /// <summary>
    /// The timeout for downloading a revocation list. It is shorter than the connect timeout, so that the other side still learns whether its certificate was
    /// accepted.
    /// </summary>
    private static readonly TimeSpan RetrievalTimeout = TimeSpan.FromSeconds(1);

    private const string SubjectAlternativeNameOid = "2.5.29.17";
    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6); // RFC 5280 §4.2.1.6

    /// <summary>
    /// Creates the policy for building certificate chains. Chains are built only from the certificates that the other side sends and those that this
    /// node trusts. Missing certificates are not downloaded, because an untrusted certificate must not be able to make this node fetch them.
    /// </summary>
    public X509ChainPolicy CreateChainPolicy(TlsCredentials credentials)
    {
        var policy =
            new X509ChainPolicy { RevocationMode = options.RevocationMode, UrlRetrievalTimeout = RetrievalTimeout, DisableCertificateDownloads = true };
        if (credentials.Authorities.Count > 0)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(credentials.Authorities);
        }

        return policy;
    }

    /// <summary>Decides whether a certificate belongs to the cluster.</summary>
    /// <param name="stream">The argument for <see cref="TlsOptions.CertificateValidation"/>.</param>
    /// <param name="certificate">The certificate of the other side; null when it sent none.</param>
    /// <param name="chain">The chain that the platform built.</param>
    /// <param name="errors">The errors that the platform found. A name mismatch among them is ignored, because this method checks the name itself.</param>
    /// <param name="isRequired">Whether the other side must have a certificate.</param>
    public TlsCheckResult Check(object stream, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, bool isRequired)
    {
        if (certificate is null)
        {
            return isRequired ? TlsCheckResult.Missing : TlsCheckResult.Accepted;
        }

        errors &= ~SslPolicyErrors.RemoteCertificateNameMismatch;
        if (options.PeerName is { } name && !certificate.MatchesHostname(name))
        {
            errors |= SslPolicyErrors.RemoteCertificateNameMismatch;
        }

        if (options.CertificateValidation is { } validation)
        {
            return InvokeCallback(() => validation(stream, certificate, chain, errors)) ? TlsCheckResult.Accepted : TlsCheckResult.Rejected;
        }

        return errors switch
        {
            SslPolicyErrors.None => TlsCheckResult.Accepted,
            SslPolicyErrors.RemoteCertificateNameMismatch => TlsCheckResult.WrongName,
            _ => Check(chain),
        };
    }

    /// <summary>Whether the owner of the certificate may claim the given node id. A peer without a certificate may claim any node id.</summary>
    public bool IsValidForNode(X509Certificate2? certificate, NodeId node)
    {
        if (certificate is null)
        {
            return true;
        }

        if (options.AcceptNodeId is { } accept)
        {
            return InvokeCallback(() => accept(certificate, node));
        }

        try
        {
            var nodeIds = GetNodeIds(certificate);
            return nodeIds.Count == 0 || nodeIds.Contains(node);
        }
        catch (AsnContentException)
        {
            return false;
        }
    }

    /// <summary>
    /// Gets the nodes that a certificate names. A name with a malformed <see cref="NodeId"/> counts as a node that does not exist. A typo therefore
    /// never makes a certificate valid for all nodes.
    /// </summary>
    private static List<NodeId> GetNodeIds(X509Certificate2 certificate)
    {
        List<NodeId> nodes = [];
        foreach (var extension in certificate.Extensions.Where(static extension => extension.Oid?.Value == SubjectAlternativeNameOid))
        {
            var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
            while (names.HasData)
            {
                if (!names.PeekTag().HasSameClassAndValue(UriTag))
                {
                    names.ReadEncodedValue();
                }
                else if (names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag) is var uri
                    && uri.StartsWith(NodePrefix, StringComparison.OrdinalIgnoreCase))
                {
                    nodes.Add(NodeId.TryParse(uri[NodePrefix.Length..], null, out var node) ? node : default);
                }
            }
        }

        return nodes;
    }

    /// <summary>
    /// Gets the most important error of a chain. There can be several: for example, a certificate from an unknown authority may also have expired.
    /// </summary>
    private static TlsCheckResult Check(X509Chain? chain)
    {
        var allFlags = chain?.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (sum, status) => sum | status.Status)
            ?? X509ChainStatusFlags.PartialChain;
        return allFlags switch
        {
            _ when Has(X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.NotSignatureValid) =>
                TlsCheckResult.Untrusted,
            _ when Has(X509ChainStatusFlags.Revoked) => TlsCheckResult.Revoked,
            _ when Has(X509ChainStatusFlags.NotValidForUsage) => TlsCheckResult.WrongUsage,
            _ when Has(X509ChainStatusFlags.NotTimeValid) => TlsCheckResult.NotTimeValid,
            _ when Has(X509ChainStatusFlags.RevocationStatusUnknown | X509ChainStatusFlags.OfflineRevocation) => TlsCheckResult.NoRevocationList,
            _ => TlsCheckResult.Rejected,
        };

        bool Has(X509ChainStatusFlags flags) => (allFlags & flags) != X509ChainStatusFlags.NoError;
    }

    private static bool InvokeCallback(Func<bool> callback)
    {
        try
        {
            return callback();
        }
        catch (Exception)
        {
            return false;
        }
    }
}
